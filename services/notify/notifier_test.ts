import assert from "node:assert/strict";
import { eventually } from "../../tests/support/slowness.ts";
import type { Notice } from "./alerts.ts";
import { Refusal } from "./deliver.ts";
import { formatFor } from "./formats.ts";
import { type Message, messageOf } from "./message.ts";
import { Notifier } from "./notifier.ts";
import { type Outlet, sendFirst } from "./send_first.ts";
import type { NotifyConfig } from "./settings.ts";

class Bench extends AsyncDisposableStack {
  readonly home = this.adopt(
    Deno.makeTempDirSync({ prefix: "lux9-notify-" }),
    (home) => Deno.remove(home, { recursive: true }),
  );

  serve(handler: (request: Request) => Response | Promise<Response>): string {
    return `http://127.0.0.1:${
      this.use(Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, handler)).addr.port
    }`;
  }

  notifier(settings: NotifyConfig, texts: readonly string[] = []): Notifier {
    const present = texts.map((text) => ({ id: text, text, isWarning: false }));
    const problems = () => Promise.resolve({ present, hasEnded: () => false });
    const host = { home: this.home, problems, nodeName: () => "nas", log() {} };
    return this.adopt(new Notifier(host, { afterSeconds: 0, ...settings }), (notifier) => notifier.stop());
  }
}

for (
  const [format, field, lengthMax] of [
    ["gotify", "message", 4000],
    ["slack", "text", 4000],
    ["discord", "content", 2000],
  ] as const
) {
  Deno.test(`${format} gets JSON within its size, in which a file's name stays text`, async () => {
    await using bench = new Bench();
    const posts: Record<string, string>[] = [];
    const url = bench.serve(async (request) => {
      if (request.headers.get("content-type") === "application/json") posts.push(await request.json());
      return new Response(null, { status: 204 });
    });
    bench.notifier({ url, format }, Array.from({ length: 100 }, (_, i) => i + " <!channel> ````` @everyone"))
      .start();
    await eventually(() => JSON.stringify(posts).match(/Problem:/g)?.length === 100, "all arrive");
    for (const post of posts) {
      assert.ok(post[field].length <= lengthMax);
      if (format === "slack") assert.doesNotMatch(post.text, /[<>]/);
      if (format !== "discord") continue;
      assert.equal(post.content.match(/```/g)!.length, 2);
      assert.deepEqual(post.allowed_mentions, { parse: [] });
    }
  });
}

Deno.test("formatFor knows the services by their URLs", () => {
  const urls = [
    "hooks.slack.com/services/T/B/X",
    "discord.com/api/webhooks/1/x",
    "nas/gotify/message?token=x",
    "ntfy.sh/message",
  ];
  assert.deepEqual(urls.map((url) => formatFor(`https://${url}`)), ["slack", "discord", "gotify", "text"]);
});

Deno.test("a reply is quoted without the URL's secrets, and an unknown check is a failure", async () => {
  await using bench = new Bench();
  const base = bench.serve(({ method, url, headers }) =>
    method === "GET" ? new Response("OK (not found)") : new Response(
      `Field 'message' is required\n${encodeURIComponent(url)} ${headers.get("authorization")} ${
        "x".repeat(1e5)
      }`,
      { status: 400 },
    )
  );
  const url = `${base.replace("//", "//ann:hunter22@")}/SECRET/message?key=HIDDEN`;
  const [post, heartbeat] = await bench.notifier({ url, heartbeat: base }).test();
  assert.match(post.error!, /status 400: "Field 'message' is required .{1,200}".*notify\.format/);
  assert.doesNotMatch(post.error!, new RegExp(`SECRET|HIDDEN|${btoa("ann:hunter22")}`));
  assert.match(heartbeat.error!, /OK \(not found\)/);
});

Deno.test("a notice that a command or a server refuses holds up no other", async () => {
  await using bench = new Bench();
  let posted = "";
  const url = bench.serve(async (request) => {
    const text = await request.text();
    if (text.length > 200 || text.includes("poison")) return new Response("no", { status: 413 });
    posted += text;
    return new Response();
  });
  await Deno.writeTextFile(`${bench.home}/heard`, "");
  const command =
    'case "$LUX9_MESSAGE" in *poison*) exit 1; esac; [ ${#LUX9_MESSAGE} -le 200 ] && cat >> heard';
  bench.notifier({ url, command }, ["first", "poison", "long ".repeat(80), "last"]).start();
  const both = () => [posted, Deno.readTextFileSync(`${bench.home}/heard`)];
  await eventually(() => both().every((text) => text.includes("last")), "the last problem arrives");
  for (const text of both()) assert.match(text, /first.*could not be delivered.*long long.*….*last/s);
});

Deno.test("sendFirst gives up a notice only if the channel takes others", async () => {
  const queue: Notice[] = [
    { event: "resolved", text: "Resolved: one" },
    { event: "problem", text: "Problem: two" },
  ];
  const outlet = (takes: (message: Message) => boolean): Outlet => ({
    messageOf: (notices) => messageOf(notices, "nas", () => true),
    send: (message) => takes(message) ? Promise.resolve() : Promise.reject(new Refusal("refused")),
  });
  await assert.rejects(sendFirst(queue, outlet(() => false), 100), /refused/);
  const onlyProblems = outlet(({ event }) => event === "problem");
  await assert.rejects(sendFirst(queue, onlyProblems, 0), /refused/);
  assert.deepEqual(await sendFirst(queue, onlyProblems, 2), { sent: [queue[1]], dropped: [queue[0]] });
  let tries = 0;
  assert.deepEqual(await sendFirst(queue, outlet(() => ++tries > 2), 2), { sent: queue, dropped: [] });
});

Deno.test("a queue that overflows begins with a notice of that", async () => {
  await using bench = new Bench();
  const first = Promise.withResolvers<string>();
  const url = bench.serve(async (request) => {
    first.resolve(await request.text());
    return new Response(null, { status: 204 });
  });
  bench.notifier({ url }, Array.from({ length: 10_001 }, (_, i) => `${i}`)).start();
  assert.match(await first.promise, /More than 10000 notifications were waiting/);
});
