import assert from "node:assert/strict";
import { parse } from "yaml";
import { KEYS, parseConfig } from "../../node/config/mod.ts";
import { readablePart } from "./later_settings.ts";

const EARLIER = "mounts: [{at: /private, host: /p}]\nhttp: [127.0.0.1:80]\n";
const kept = (later: string) => readablePart(later, EARLIER, (text) => parseConfig(text, "lux9.yaml", KEYS));

Deno.test("unknown settings are left out, and removed ones do not come back", () => {
  const text = kept("# mine\nmounts: [{at: /a, host: /a, new: 1}, {at: /b, host: /b}]\nnew: {a: 1}\n");
  assert.deepEqual(parse(text), { mounts: [{ at: "/b", host: "/b" }] });
  assert.match(text, /^# mine/);
});

Deno.test("an alias outlives its anchor, and broken YAML gives the earlier text", () => {
  assert.deepEqual(parse(kept("new: &a [unix!/x]\nlisten: *a")), { listen: ["unix!/x"] });
  assert.equal(kept("mounts: ["), EARLIER);
});
