import assert from "node:assert/strict";
import { KEYS, parseConfig } from "../../node/config/mod.ts";
import { declaredLimits } from "../../services/quotas/declared.ts";
import { UPDATE } from "../../services/update/settings.ts";

const parse = (text: string) =>
  parseConfig(text, "lux9.yaml", { ...KEYS, quotas: declaredLimits, update: UPDATE.optional() });

Deno.test("keys take every spelling of an amount", () => {
  const server = (fields: string) => `servers: {s: {builtin: kv, ${fields}}}`;
  for (
    const [template, written, plain] of [
      ["mounts: [{at: /m, mem: {bytesMax: %}}] # why", "200MB", "200000000"],
      ["retention:\n  daily: %\n", '"2w"', "14"],
      ["retention: {bytesMax: %}", "null", "null"],
      ["copies: {days: %}", "12h", "0.5"],
      ["mesh: {bytesPerSecond: %}", "1MB/s", "1000000"],
      ["audit: {fileBytes: %}", "8k", "8192"],
      ["update: {channel: stable, lagHours: %}", "&t 30m, soakSeconds: *t", "&t 0.5, soakSeconds: 1800"],
      ["quotas: {users: {u: {bytes: %}}}", "2GB", "2000000000"],
      ["quotas: {users: {u: {bytes: %}}}", "500B", "500"],
      ["quotas: {users: {u: {compute: %}}}", "0.5m", "30000"],
      [server("idleSeconds: %"), "1500ms", "1.5"],
    ]
  ) {
    const [one, other] = [written, plain].map((amount) =>
      JSON.stringify(parse(template.replace("%", amount)))
    );
    assert.equal(one, other);
  }
  for (const memory of ["1.5GiB", "200MB", "2097152", "1T"]) {
    assert.equal(parse(server(`limits: {memory: ${memory}}`)).servers!.s.limits!.memory, memory);
  }
  assert.throws(
    () => parse("mounts: [{at: /m, mem: {bytesMax: 5s}}]"),
    /bytesMax:? must be a number or a size.*"5s"$/,
  );
  assert.throws(() => parse("audit: {fileBytes: 1k}"), /at least 4096/);
});
