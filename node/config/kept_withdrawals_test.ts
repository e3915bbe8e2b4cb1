import assert from "node:assert/strict";
import { parse } from "yaml";
import { keepWithdrawals } from "./kept_withdrawals.ts";
import { KEYS } from "./schema/config.ts";

const last = `export: [{path: /data, to: [beta, gamma], write: true}]
allow: {beta: {cpu: true, net: ["10.0.0.1:22"]}}
subscriptions: [{volume: notes}, {volume: photos}]
`;
const own = `export: [{path: /data, to: [beta]}]
allow: {beta: {net: ["10.0.0.1:22"]}}
subscriptions: [{volume: photos, paused: true}]
`;

Deno.test("keepWithdrawals: a repeated declaration leaves the file as it is, and names the differences", () => {
  assert.deepEqual(keepWithdrawals({ last, own, next: last }, KEYS), {
    text: own,
    withheld: [
      "export: /data to beta",
      "export: /data to gamma",
      "allow: beta cpu",
      "subscriptions: notes",
      "subscriptions: photos",
    ],
  });
});

Deno.test("keepWithdrawals: edited entries count, and bring no other right back", () => {
  const next = last.replace("beta, gamma", "gamma, delta").replace(":22", ":80").replace(
    "notes}",
    "notes, as: team}",
  );
  assert.deepEqual(parse(keepWithdrawals({ last, own, next }, KEYS).text), {
    export: [{ path: "/data", to: ["delta"], write: true }],
    allow: { beta: { net: ["10.0.0.1:80"] } },
    subscriptions: [{ volume: "notes", as: "team" }, { volume: "photos", paused: true }],
  });
});

Deno.test("keepWithdrawals: rights that were added on the node are replaced", () => {
  const next = "export: [{path: /data, to: [beta]}]\n";
  assert.deepEqual(keepWithdrawals({ last: next, own: last, next }, KEYS), { text: next, withheld: [] });
});
