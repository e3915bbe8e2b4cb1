import assert from "node:assert/strict";
import { configByHolders, configForReaders, ruleByHolders } from "./right_holders.ts";

Deno.test("a rule restricts every node that its name can mean, and excepts only the holder", () => {
  const rule = { who: ["node:pi"], except: ["node:pi"] } as never;
  const { who, except } = ruleByHolders(rule, new Map([["pi", "shop"]]), new Map([["pi", "lab"]]));
  assert.deepEqual({ who, except }, { who: ["node:pi", "node:shop", "node:lab"], except: ["node:shop"] });
});

Deno.test("rights without a holder go to nobody, but keep their server", () => {
  const config = { allow: { pi: { cpu: true } }, export: [{ path: "/data", to: ["pi", "nas"] }] } as never;
  assert.deepEqual(configByHolders(config, new Map([["pi", null]])), {
    allow: { "-pi": { cpu: true } },
    export: [{ path: "/data", to: ["nas"] }],
  });
});

Deno.test("a reader keeps only its rights to read", () => {
  const all = { cpu: true, net: ["*:80"], listen: ["*:80"], dev: { door: "write" } };
  const config = {
    allow: { pi: all, nas: all },
    export: [{ path: "/data", to: ["pi", "nas"], write: true }],
  };
  const { allow, export: rules } = configForReaders(config as never, ["pi"]);
  assert.deepEqual([allow!.pi, allow!.nas], [{ dev: { door: "read" } }, all]);
  assert.deepEqual(rules!.map(({ to, write }) => `${to} ${write}`), ["nas true", "pi false"]);
});
