// Makes the calls on standard input with the generated client, and prints what each has returned.
// tests/tests/generated_clients.rs describes both.
import { readFileSync } from "node:fs";
import { type ApiResponse, Configuration, DefaultApi } from "./client";

interface Call {
  operation: string;
  arguments: Record<string, unknown>;
  body: unknown;
  body_name: string | null;
}
type Operation = (parameters?: object) => Promise<ApiResponse<unknown>>;

const api = new DefaultApi(new Configuration({ basePath: process.argv[2] }));

async function readFirstEvent(response: Response): Promise<string | undefined> {
  let text = "";
  for await (const chunk of response.body?.pipeThrough(new TextDecoderStream()) ?? []) {
    text += chunk;
    const event = /^data:.*(?=\n)/m.exec(text);
    if (event) return event[0];
  }
}

async function invoke(call: Call): Promise<object> {
  const operation = (api as unknown as Record<string, Operation>)[`${call.operation}Raw`];
  const parameters = { ...call.arguments, ...(call.body_name && { [call.body_name]: call.body }) };
  const response = await operation.call(api, parameters);
  if (response.raw.headers.get("content-type") === "text/event-stream") {
    return { event: await readFirstEvent(response.raw) };
  }
  const received = await response.raw.clone().text();
  const value = await response.value();
  if (value instanceof Blob || typeof value === "string") {
    return { bytes: Buffer.from(await new Blob([value]).arrayBuffer()).toString("base64") };
  }
  return { model: value, received };
}

async function main(): Promise<void> {
  const results = [];
  for (const call of JSON.parse(readFileSync(0, "utf8")) as Call[]) {
    results.push(await invoke(call).catch((error: unknown) => ({ error: String(error) })));
  }
  console.log(JSON.stringify(results));
}

void main();
