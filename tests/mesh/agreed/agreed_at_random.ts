/** Clients on five real nodes under random faults. Porcupine checks what they were told. */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { Errno, errnoOf, type Tree } from "../../../9p/mod.ts";
import { ask } from "../../../cli/agreed/ask.ts";
import { type Random, seeded } from "../../../state/disk/mod.ts";
import { Histories, type Operation } from "../../agreed/history.ts";
import { treeOf } from "../../agreed/local_node.ts";
import { FIVE, formVoters } from "./agreed.ts";
import { Lab } from "../lab.ts";
import type { MeshCase } from "../mesh_case.ts";

const FAULTS = 12;
const TTL_MS = 1000;
const nowUs = () => Math.round(performance.now() * 1000);

export const AGREED_AT_RANDOM: MeshCase = {
  name: "agreed: files, locks and jobs are linearizable under random faults",
  async run({ tell }) {
    await using lab = await Lab.start(FIVE);
    await formVoters(lab);
    const operations: Operation[] = [];
    let isOver = false;
    const clients = lab.nodes.map(async ({ home }) => {
      while (!isOver) {
        try {
          await using tree = await treeOf(home);
          await round(tree, operations);
        } catch { /* Its operation stays unknown. */ }
        await sleep(500);
      }
    });
    const random = seeded(1);
    try {
      for (let at = 0; at < FAULTS; at++) await fault(lab, at, random);
    } finally {
      isOver = true;
    }
    await Promise.all(clients);
    using histories = new Histories();
    histories.add({ name: "five nodes", operations });
    const { isLinearizable, report } = await histories.check();
    const fences = operations.flatMap(({ fence }) => fence ?? []);
    tell(`${FAULTS} faults, ${fences.length} fences. ${report}`);
    assert.ok(isLinearizable && fences.length > FAULTS && new Set(fences).size === fences.length);
  },
};

async function fault(lab: Lab, at: number, random: Random): Promise<void> {
  const voter = lab.nodes[random.below(3)];
  const apart = (...some: string[]) => lab.network.cut(some, FIVE.filter((name) => !some.includes(name)));
  const [begin, end] = [
    [() => voter.stop("SIGKILL"), () => voter.start()],
    [() => voter.node.signal("SIGSTOP"), () => voter.node.signal("SIGCONT")],
    [() => apart(voter.name, "delta"), () => lab.network.heal()],
    [() => apart("alpha", "delta").then(() => apart("beta", "epsilon")), () => lab.network.heal()],
  ][at % 4];
  await begin();
  await sleep(1000 + random.below(at % 4 === 3 ? 14_000 : 5000));
  await end();
  await sleep(3000);
}

/** Reads and swaps a file, takes and releases a lock, and claims the job of this second. */
async function round(tree: Tree, operations: Operation[]): Promise<void> {
  async function record<T>(
    what: Pick<Operation, "key" | "kind" | "value" | "expected">,
    request: () => Promise<T>,
  ) {
    const operation: Operation = { ...what, result: "unknown", call: nowUs(), end: 0 };
    operations.push(operation);
    const answer = await request().catch((thrown) => {
      if (![Errno.ESTALE, Errno.EEXIST, Errno.ENOENT].some((errno) => errno === errnoOf(thrown))) {
        throw thrown;
      }
    });
    [operation.result, operation.end] = [answer ? "ok" : "refused", nowUs()];
    return { operation, answer: answer || undefined };
  }
  // Unknown operations never end, and the checker's time doubles with each. So the names change now and then.
  const value = crypto.randomUUID();
  const path = `${Math.floor(nowUs() / 20e6)}`;
  const read = await record({ key: path, kind: "read", value: "" }, () => ask(tree, { kind: "read", path }));
  const expected = atob(read.answer?.data ?? "");
  const ifVersion = read.answer?.version ?? 0;
  Object.assign(read.operation, { value: expected, result: "ok" });
  await record(
    { key: path, kind: "swap", value, expected },
    () => ask(tree, { kind: "write", path, data: btoa(value), ifVersion }),
  );

  for (const name of [`lock/${path}`, `once/${Math.floor(nowUs() / 1e6)}`]) {
    const lapse: Operation = { key: name, kind: "lapse", value, result: "unknown", call: nowUs(), end: 0 };
    const noLapse = () => operations.splice(operations.indexOf(lapse), 1);
    operations.push(lapse);
    const take = { kind: "take", name, ttlMs: TTL_MS, keepMs: 86_400_000 } as const;
    const { operation, answer } = await record({ key: name, kind: "take", value }, () => ask(tree, take));
    const { holder, lease } = answer!;
    if (holder) operation.fence = lease!.fence;
    // After a ttl, "not yours" can also mean that the lease has come and gone.
    else operation.result = operation.end - operation.call < TTL_MS * 1000 ? "refused" : "unknown";
    lapse.call += TTL_MS * 1000;
    if (operation.result === "refused" || name.startsWith("once/")) noLapse();
    else if (holder) {
      const released = await record(
        { key: name, kind: "release", value },
        () => ask(tree, { kind: "release", name, holder }),
      );
      if (released.answer) noLapse();
    }
  }
}
