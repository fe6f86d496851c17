//! Support for running as a child process of `tamga office`.

/// If this variable is set, the program exits when its standard input closes.
pub const UNTIL_INPUT_ENDS_VARIABLE: &str = "TAMGA_UNTIL_INPUT_ENDS";
/// The passphrase of the commission's half of the tag key, if it differs from `TAMGA_PASSPHRASE`.
pub const SECOND_PASSPHRASE_VARIABLE: &str = "TAMGA_COMMISSION_PASSPHRASE";

/// Ends this process together with the program that started it, if that program has asked for it. Every service
/// survives being stopped at any point.
pub fn exit_with_parent() {
    if std::env::var_os(UNTIL_INPUT_ENDS_VARIABLE).is_some() {
        std::thread::spawn(|| {
            let _ = std::io::copy(&mut std::io::stdin(), &mut std::io::sink());
            std::process::exit(0);
        });
    }
}
