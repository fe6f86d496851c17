//! The derive macro for `tamga_message::ToMessage`. That crate has an example.

use heck::ToSnakeCase as _;
use proc_macro2::{Delimiter, Group, Ident, Spacing, TokenStream, TokenTree};
use quote::{format_ident, quote};
use syn::parse::{ParseStream, Parser as _};
use syn::{Attribute, Data, DeriveInput, Error, Fields, LitStr, Token};

/// Implements `ToMessage` from a type's `#[error(…)]` attributes, which are those of `thiserror`.
///
/// `#[error_code("prefix")]` gives a struct its code. An enum's codes are the prefix, a dot and the variant's name in
/// snake case. A transparent error has the code of the error that it wraps. The placeholder `{station}` takes no
/// number.
#[proc_macro_derive(ToMessage, attributes(error_code))]
pub fn derive_to_message(input: proc_macro::TokenStream) -> proc_macro::TokenStream {
    syn::parse(input).and_then(|input| expand(&input)).unwrap_or_else(Error::into_compile_error).into()
}

fn expand(input: &DeriveInput) -> syn::Result<TokenStream> {
    let name = &input.ident;
    let prefix = attribute(&input.attrs, "error_code", name)?.parse_args::<LitStr>()?.value();
    let mut arms = Vec::new();
    match &input.data {
        Data::Struct(data) => {
            arms.push(match_arm(&quote!(Self), &data.fields, attribute(&input.attrs, "error", name)?, &prefix)?);
        }
        Data::Enum(data) => {
            for variant in &data.variants {
                let ident = &variant.ident;
                let code = format!("{prefix}.{}", ident.to_string().to_snake_case());
                let error = attribute(&variant.attrs, "error", ident)?;
                let conditions = variant.attrs.iter().filter(|attribute| attribute.path().is_ident("cfg"));
                let arm = match_arm(&quote!(Self::#ident), &variant.fields, error, &code)?;
                arms.push(quote!(#(#conditions)* #arm));
            }
        }
        Data::Union(_) => return Err(Error::new_spanned(name, "a union cannot be an error")),
    }
    let mut generics = input.generics.clone();
    for parameter in generics.type_params_mut() {
        parameter.bounds.push(syn::parse_quote!(::std::fmt::Display));
    }
    let (parameters, arguments, bounds) = generics.split_for_impl();
    Ok(quote! {
        #[automatically_derived]
        #[allow(unused_variables, unused_qualifications, clippy::all, clippy::use_self)]
        impl #parameters ::tamga_message::ToMessage for #name #arguments #bounds {
            fn to_message(&self) -> ::tamga_message::Message {
                match self { #(#arms)* }
            }
        }
    })
}

fn attribute<'a>(attributes: &'a [Attribute], name: &str, item: &Ident) -> syn::Result<&'a Attribute> {
    let found = attributes.iter().find(|attribute| attribute.path().is_ident(name));
    found.ok_or_else(|| Error::new_spanned(item, format!("missing #[{name}(…)]")))
}

fn match_arm(path: &TokenStream, fields: &Fields, error: &Attribute, code: &str) -> syn::Result<TokenStream> {
    let members = fields.members();
    let bindings: Vec<Ident> = fields.members().map(|member| binding(&quote!(#member).to_string())).collect();
    let list = error.meta.require_list()?;
    let message = match bindings.first() {
        Some(inner) if list.tokens.to_string() == "transparent" => quote!(::tamga_message::message!(*#inner)),
        _ => coded_message(code, &parse_format.parse2(list.tokens.clone())?)?,
    };
    let fields = members.zip(&bindings).map(|(member, binding)| match member {
        syn::Member::Named(_) => quote!(#binding),
        syn::Member::Unnamed(index) => quote!(#index: #binding),
    });
    Ok(quote!(#path { #(#fields),* } => #message,))
}

/// Returns the variable that holds a field: `path` for `path`, and `_0` for `0`.
fn binding(field: &str) -> Ident {
    if field.starts_with(|first: char| first.is_ascii_digit()) {
        format_ident!("_{field}")
    } else {
        format_ident!("{field}")
    }
}

/// The contents of an `#[error(…)]` attribute.
struct ErrorFormat {
    text: LitStr,
    /// The format arguments that follow the format string. Positional arguments have no name.
    arguments: Vec<(Option<Ident>, TokenStream)>,
}

fn parse_format(input: ParseStream<'_>) -> syn::Result<ErrorFormat> {
    let text = input.parse()?;
    let mut arguments = Vec::new();
    while input.parse::<Option<Token![,]>>()?.is_some() && !input.is_empty() {
        let mut name = None;
        if input.peek(syn::Ident) && input.peek2(Token![=]) && !input.peek2(Token![==]) {
            name = Some(input.parse()?);
            input.parse::<Token![=]>()?;
        }
        let mut tokens = Vec::new();
        while !input.is_empty() && !input.peek(Token![,]) {
            tokens.push(input.parse::<TokenTree>()?);
        }
        arguments.push((name, bind_fields(tokens)));
    }
    Ok(ErrorFormat { text, arguments })
}

/// Replaces the shorthands `.field` and `.0` with the variables that hold those fields.
fn bind_fields(tokens: impl IntoIterator<Item = TokenTree>) -> TokenStream {
    let mut output = TokenStream::new();
    let mut tokens = tokens.into_iter();
    let mut expects_operand = true;
    while let Some(token) = tokens.next() {
        match token {
            TokenTree::Punct(dot) if expects_operand && dot.as_char() == '.' && dot.spacing() == Spacing::Alone => {
                // `.0.1` arrives as one floating-point literal.
                let path = tokens.next().map(|field| field.to_string()).unwrap_or_default();
                let mut parts = path.split('.');
                output.extend(parts.next().map(|field| TokenTree::from(binding(field))));
                for index in parts.filter_map(|index| index.parse::<usize>().ok()).map(syn::Index::from) {
                    output.extend(quote!(.#index));
                }
                expects_operand = false;
            }
            TokenTree::Group(group) if group.delimiter() != Delimiter::None => {
                output.extend([TokenTree::from(Group::new(group.delimiter(), bind_fields(group.stream())))]);
                expects_operand = false;
            }
            other => {
                expects_operand = matches!(&other, TokenTree::Punct(mark) if !matches!(mark.as_char(), '.' | '?'));
                output.extend([other]);
            }
        }
    }
    output
}

/// Generates the code that builds a `Message` from one `#[error]` format string. The string is converted to a template:
/// `{size:?}` becomes `{size}`, and `{}` becomes a numbered placeholder.
fn coded_message(code: &str, format: &ErrorFormat) -> syn::Result<TokenStream> {
    let text = format.text.value();
    let invalid = |reason: &str| Error::new_spanned(&format.text, reason);
    if text.contains("{{") || text.contains("}}") {
        return Err(invalid("a message cannot contain literal braces: pass them as an argument"));
    }
    let mut positional = format.arguments.iter().filter(|(name, _)| name.is_none()).enumerate();
    let mut pieces = text.split('{');
    let mut template = pieces.next().unwrap_or_default().to_owned();
    let mut arguments = Vec::new();
    for piece in pieces {
        let (placeholder, rest) = piece.split_once('}').ok_or_else(|| invalid("a placeholder is not closed"))?;
        let (name, options) = placeholder.split_once(':').unwrap_or((placeholder, ""));
        let (name, value) = if name.is_empty() {
            let (number, (_, value)) = positional.next().ok_or_else(|| invalid("a placeholder has no argument"))?;
            (number.to_string(), value.clone())
        } else {
            let named = format.arguments.iter().find(|(known, _)| known.as_ref().is_some_and(|known| known == name));
            let field = binding(name);
            (name.to_owned(), named.map_or_else(|| quote!(#field), |(_, value)| value.clone()))
        };
        let value = match name.as_str() {
            "station" => quote!(*::tamga_message::argument::require_station_name(&#value)),
            _ => value,
        };
        arguments.push(if options.is_empty() {
            quote!((#name, ::tamga_message::message!(#value)))
        } else {
            let options = format!("{{:{options}}}");
            quote!((#name, ::tamga_message::Message::Verbatim(::std::format!(#options, #value))))
        });
        template += &format!("{{{name}}}{rest}");
    }
    Ok(quote! {
        ::tamga_message::Message::Coded { code: #code, template: #template, arguments: ::std::vec![#(#arguments),*] }
    })
}
