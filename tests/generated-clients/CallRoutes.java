import module java.base;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import org.openapitools.client.ApiClient;
import org.openapitools.client.api.DefaultApi;

/// Keeps the last JSON that the client has parsed.
static class RecordingMapper extends ObjectMapper {
    String received;

    RecordingMapper() {
        super(ApiClient.createDefaultObjectMapper());
    }

    /// The client works with a copy of the mapper that it is given.
    @Override
    public ObjectMapper copy() {
        return this;
    }

    @Override
    public <T> T readValue(String content, TypeReference<T> type) throws JsonProcessingException {
        received = content;
        return super.readValue(content, type);
    }
}

/// Ends an event stream, for whose end the generated client would wait for ever.
static class FirstEvent extends RuntimeException {
    FirstEvent(InputStream stream) {
        var lines = new BufferedReader(new InputStreamReader(stream, StandardCharsets.UTF_8)).lines();
        super(lines.filter(line -> line.startsWith("data:")).findFirst().orElseThrow());
    }
}

/// Makes the calls on standard input with the generated client, and prints what each has returned.
/// tests/tests/generated_clients.rs describes both.
void main(String[] arguments) throws Exception {
    var mapper = new RecordingMapper();
    var client = new ApiClient().setObjectMapper(mapper).setResponseInterceptor(response -> {
        if (response.headers().allValues("content-type").contains("text/event-stream")) {
            throw new FirstEvent(response.body());
        }
    });
    client.updateBaseUri(arguments[0]);
    var api = new DefaultApi(client);
    var results = new ArrayList<Map<String, Object>>();
    for (var call : mapper.readTree(System.in)) {
        mapper.received = null;
        try {
            results.add(switch (invoke(api, mapper, call)) {
                case File file -> Map.of("bytes", takeBytes(file));
                case String text -> Map.of("bytes", text.getBytes(StandardCharsets.UTF_8));
                case Object model -> Map.of("model", model, "received", mapper.received);
            });
        } catch (InvocationTargetException thrown) {
            var cause = thrown.getCause();
            var isEvent = cause instanceof FirstEvent;
            results.add(isEvent ? Map.of("event", cause.getMessage()) : Map.of("error", cause.toString()));
        }
    }
    System.out.write(mapper.writeValueAsBytes(results));
    System.out.flush();
}

Object invoke(DefaultApi api, ObjectMapper mapper, JsonNode call) throws ReflectiveOperationException {
    var method = Arrays.stream(DefaultApi.class.getMethods())
            .filter(candidate -> candidate.getName().equals(call.get("operation").asText()))
            .min(Comparator.comparingInt(Method::getParameterCount))
            .orElseThrow();
    var values = Arrays.stream(method.getParameters()).map(parameter -> {
        var isBody = parameter.getType().getPackageName().equals("org.openapitools.client.model");
        var value = isBody ? call.get("body") : call.get("arguments").get(parameter.getName());
        return value == null ? null : mapper.convertValue(value, parameter.getType());
    });
    return method.invoke(api, values.toArray());
}

byte[] takeBytes(File file) throws IOException {
    var bytes = Files.readAllBytes(file.toPath());
    Files.delete(file.toPath());
    return bytes;
}
