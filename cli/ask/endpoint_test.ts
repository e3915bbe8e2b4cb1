import assert from "node:assert/strict";
import { planRequest } from "../../faces/ask/mod.ts";
import { endpointModel } from "./endpoint.ts";

Deno.test("endpointModel: a local server reorders the plans, and can name nothing else", async () => {
  const completion = (content: string) => () => Response.json({ choices: [{ message: { content } }] });
  let respond = completion('{"commands": ["doctor"]}');
  let asked = { path: "", model: "", messages: [{ content: "" }], response_format: {} };
  await using server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
    asked = { path: new URL(request.url).pathname, ...await request.json() };
    return respond();
  });
  const model = endpointModel(`http://127.0.0.1:${server.addr.port}/v1/`, "small");
  const first = async (models: typeof model[]) =>
    (await planRequest("is it healthy", { models })).answer.plans[0].argv;
  assert.deepEqual([await first([]), await first([model])], [["status"], ["doctor"]]);
  assert.deepEqual(
    [asked.path, asked.model, asked.messages[1].content],
    ["/v1/chat/completions", "small", "is it healthy"],
  );
  assert.match(JSON.stringify(asked.response_format), /"enum":\["ls",/);

  const failures: [() => Response, RegExp][] = [
    [completion('{"commands": ["rm -rf /"]}'), /does not fit the schema/],
    [completion("Sure!"), /does not fit the schema/],
    [completion("x".repeat(200_000)), /more than 100000 bytes/],
    [() => new Response("no such model", { status: 404 }), /404 no such model/],
    [() => new Response(null, { status: 307, headers: { location: "/elsewhere" } }), /redirect/],
  ];
  for (const [failure, message] of failures) {
    respond = failure;
    await assert.rejects(model("status", "status"), message);
  }
});

Deno.test("endpointModel refuses a URL that is not on this machine, before any request", () => {
  for (const url of ["http://example.invalid/v1", "http://127.0.0.1.example.invalid", "file:///v1", "8080"]) {
    assert.throws(() => endpointModel(url, "small"), /is not a URL on this machine/);
  }
});
