import type { Ledger, Unnamed } from "../../mesh/consensus/ledger/mod.ts";
import { isConditional } from "../../mesh/consensus/protocol/mod.ts";
import type { Operation } from "./history.ts";
import type { SimulatedNode, World } from "./world.ts";

const TTL_MS = 1000;
const TIMEOUT_MS = 3000;
/** Longer than any schedule. */
export const KEEP_MS = 86_400_000;
const FILE = { kind: "write", path: "file", mode: 0o644, time: 0 } as const;

/** Clients of one file, one lock and one job, who write down what they are told. */
export class Clients {
  readonly operations: Operation[] = [];
  starts = 0;
  #lastRead = { expected: "", ifVersion: 0 };

  constructor(readonly world: World) {}

  /** `theme` makes the clients of one schedule meet at the same thing more often. */
  act(node: SimulatedNode, theme: number): void {
    const { random } = this.world;
    const what = random.chance(0.6) ? theme : random.below(5);
    const value = this.world.newId();
    if (what < 3) return this.#take(node, what < 2 ? "lock/l" : "once/j", value);
    const data = btoa(value);
    const swap = () => {
      const { expected, ifVersion } = this.#lastRead;
      this.#ask(node, { key: "file", kind: "swap", value, expected }, { ...FILE, data, ifVersion });
    };
    if (random.chance(0.2)) return swap();
    if (random.chance(0.3)) return this.#ask(node, { key: "file", kind: "write", value }, { ...FILE, data });
    this.read(node, random.chance(0.5) ? swap : undefined);
  }

  read(node: SimulatedNode, next?: () => void): void {
    this.#ask(node, { key: "file", kind: "read", value: "" }, { kind: "mark" }, (operation, ledger) => {
      const file = ledger.get("files", "file");
      operation.value = atob(file?.data ?? "");
      this.#lastRead = { expected: operation.value, ifVersion: file?.version ?? 0 };
      next?.();
    });
  }

  #take(node: SimulatedNode, key: string, value: string): void {
    const { world } = this;
    // A request without an answer is given back at any time.
    const lapse: Operation = { key, kind: "lapse", value, result: "unknown", call: world.now, end: 0 };
    this.operations.push(lapse);
    const take = { kind: "take", name: key, ttlMs: TTL_MS, keepMs: KEEP_MS, isRetry: false } as const;
    this.#ask(node, { key, kind: "take", value }, take, (operation, ledger, holder) => {
      const lease = ledger.get("leases", key);
      if (lease?.holder !== holder) {
        operation.result = "unknown";
        return;
      }
      operation.fence = lease.fence;
      lapse.call = operation.call + (key === "once/j" ? KEEP_MS : TTL_MS);
      if (key === "once/j") {
        this.starts++;
        return;
      }
      // A holder that only renews stands for one that dies.
      const kind = world.random.chance(0.7) ? "release" : "renew";
      world.after(
        world.random.below(TTL_MS),
        () =>
          this.#ask(
            node,
            { key, kind, value },
            { kind, name: key, holder },
            ({ call }) => lapse.call = call + TTL_MS,
          ),
      );
    });
  }

  #ask(
    node: SimulatedNode,
    what: Pick<Operation, "key" | "kind" | "value" | "expected">,
    unnamed: Unnamed,
    onDone?: (operation: Operation, ledger: Ledger, id: string) => void,
  ): void {
    const { world } = this;
    const { replica } = node;
    if (!replica) return;
    const operation: Operation = { ...what, result: "unknown", call: world.now, end: 0 };
    this.operations.push(operation);
    let isWaiting = true;
    const change = node.submit(unnamed, (refusal, ledger) => {
      if (!isWaiting || refusal?.code === "EIO" || refusal?.code === "EACCES") return;
      isWaiting = false;
      operation.end = world.now;
      operation.result = refusal ? "refused" : "ok";
      if (!refusal) onDone?.(operation, ledger, change.id);
    });
    if (!isConditional(change)) return;
    world.after(TIMEOUT_MS, () => {
      if (isWaiting && node.replica === replica) node.act(() => replica.withdraw(change));
      isWaiting = false;
    });
  }
}
