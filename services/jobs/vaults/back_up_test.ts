import assert from "node:assert/strict";
import { inFolder } from "../../../tests/support/lux9_command.ts";
import { liveNode } from "../../testing/live_node.ts";
import type { FrontEnd } from "../front_end.ts";
import { newPaperKey } from "../../vaults/format/mod.ts";
import { backUp } from "./back_up.ts";
import { vaultsOf } from "./client.ts";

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

Deno.test("a form replaces a paper key only after a yes", () =>
  inFolder(async (name) => {
    await using node = await liveNode();
    const questions: string[] = [];
    function submit(given: string, answer: boolean): Promise<void> {
      const ui = {
        hasForms: true,
        print() {},
        warn() {},
        progress: { begin() {}, tell() {}, end() {} },
        saysYes: (question: string) => questions.push(question) > 0 && answer,
        interruptible: (_, work) => work(new AbortController().signal),
      } as unknown as FrontEnd;
      return backUp(ui, node.client, { what: "data", name, given, handOverKey: (key) => key }, {});
    }
    const keyName = async () => (await vaultsOf(node.client)).vaults[0].paperKey;
    const first = await newPaperKey();
    for (let i = 0; i < 2; i++) await submit(first, false);
    assert.deepEqual(questions, []);
    const before = await keyName();

    const second = await newPaperKey();
    await assert.rejects(submit(second, false), /Nothing was changed/);
    assert.match(questions[0], /old sheet will stop working/);
    assert.equal(await keyName(), before);
    await submit(second, true);
    assert.notEqual(await keyName(), before);
  }));
