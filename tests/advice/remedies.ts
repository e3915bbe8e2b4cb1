/** Finds advice as a user does, and follows it. */
import assert from "node:assert/strict";
import type { Tree } from "../../9p/mod.ts";
import { type Finding, readAdvice } from "../../faces/client/advice/mod.ts";
import { pause } from "../../lib/async/pause.ts";
import { ok, run } from "../support/lux9_command.ts";
import { until } from "../support/slowness.ts";

const WAIT_MS = 40_000;
const LOOK_MS = 100;

export async function idsOf(tree: Tree): Promise<string[]> {
  const { findings, unchecked } = await readAdvice(tree);
  assert.deepEqual(unchecked, []);
  return findings.map(({ id }) => id);
}

/** Waits for the finding. */
export async function found(tree: Tree, id: string, holds = (_: Finding) => true): Promise<Finding> {
  let finding: Finding | undefined;
  await until(`${id} is found`, async () => {
    finding = (await readAdvice(tree)).findings.find((one) => one.id === id && holds(one));
    return finding !== undefined;
  }, WAIT_MS);
  assert.ok(finding!.evidence.length > 0);
  return finding!;
}

export async function gone(tree: Tree, id: string): Promise<void> {
  await until(`${id} is cured`, async () => {
    await pause(LOOK_MS);
    return !(await idsOf(tree)).includes(id);
  }, WAIT_MS);
}

/** Runs a finding's command for the node with that home, and returns its output. */
export async function follow(
  { remedy: { argv } }: Finding,
  home: string,
  dir = "",
): Promise<string> {
  const [program, ...words] = argv.map((word) => word === "DIR" ? dir : word);
  if (program !== "lux9") return await run(program, ...words).then(() => "");
  const end = words.includes("--") ? words.indexOf("--") : words.length;
  return await ok(...words.toSpliced(end, 0, "--home", home));
}
