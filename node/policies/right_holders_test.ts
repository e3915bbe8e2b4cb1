import assert from "node:assert/strict";
import { configByHolders, ruleByHolders } from "./right_holders.ts";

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
