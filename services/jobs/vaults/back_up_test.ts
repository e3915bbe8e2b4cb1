import assert from "node:assert/strict";
import { inFolder } from "../../../tests/support/lux9_command.ts";
import { liveNode } from "../../testing/live_node.ts";
import type { FrontEnd } from "../front_end.ts";
import { backUp } from "./back_up.ts";

Deno.test("a first backup that fails after showing its paper key says that the key may not count", () =>
  inFolder(async (name) => {
    await using node = await liveNode();
    const warnings: string[] = [];
    const ui = {
      warn: (text: string) => warnings.push(text),
      progress: { begin() {}, end() {} },
      interruptible: () => Promise.reject(new Error("The connection broke")),
    } as unknown as FrontEnd;
    await assert.rejects(
      backUp(ui, node.client, { what: "data", name, handOverKey: (key) => key }, {}),
      /broke/,
    );
    assert.match(warnings.join(), /may not have this paper key/);
  }));
