import { Buffer } from "node:buffer";
import type { z } from "zod";
import type { NodeAgreed } from "../../mesh/consensus/agreed/mod.ts";
import { ignoreErrno } from "../../os/mod.ts";
import { NO_ORDER, NO_TURN, ORDER, REPORT, type Report, type Shared, TURN } from "./roll/mod.ts";

const FOLDER = "lux9-update";
export const ORDER_FILE = `${FOLDER}/order`;
export const TURN_FILE = `${FOLDER}/turn`;
const REPORTS = `${FOLDER}/nodes`;

export function reportFile(name: string): string {
  return `${REPORTS}/${name}`;
}

/**
 * The files of the roll as of one final state of `/agreed`. Any member can write them, so the order counts only if an admin wrote
 * it, and a report only if its node did. A file that is malformed counts as absent.
 */
export class RollFiles implements Shared {
  readonly order: Shared["order"];
  readonly turn: Shared["turn"];
  readonly reports = new Map<string, Report>();
  readonly members = new Set<string>();
  /** This node's name and role. */
  readonly name: string;
  readonly role: string | undefined;
  readonly #agreed: NodeAgreed;
  readonly #ledger: NodeAgreed["ledger"];

  constructor(agreed: NodeAgreed) {
    this.#agreed = agreed;
    const ledger = this.#ledger = agreed.ledger;
    // The ledger learns of a member with that member's first change.
    const self = ledger.get("members", agreed.member);
    this.name = self?.name ?? agreed.links?.mesh.nameOf(agreed.member) ?? "this node";
    this.role = self?.role;
    this.order = this.#read(ORDER_FILE, ORDER, (by) => ledger.get("members", by)?.role === "admin") ??
      NO_ORDER;
    this.turn = this.#read(TURN_FILE, TURN, () => true) ?? NO_TURN;
    for (const [key, { name, role }] of ledger.all("members")) {
      if (role !== "admin" && role !== "member") continue;
      this.members.add(name);
      const report = this.#read(reportFile(name), REPORT, (by) => by === key);
      if (report) this.reports.set(name, report);
    }
  }

  /** Replaces a file, or removes it. Resolves when that is final: to false if somebody has changed the file since this state. */
  async replace(path: string, value: unknown, signal: AbortSignal): Promise<boolean> {
    const old = this.#ledger.get("files", path);
    const time = Date.now();
    for (const folder of [FOLDER, REPORTS]) {
      if (this.#ledger.get("files", folder)) continue;
      await ignoreErrno(
        ["EEXIST"],
        this.#agreed.decide({ kind: "mkdir", path: folder, mode: 0o755, time }, signal),
      );
    }
    const data = Buffer.from(`${JSON.stringify(value)}\n`).toString("base64");
    const decided = this.#agreed.decide(
      value === undefined
        ? { kind: "remove", path, base: old!.stamp }
        : { kind: "write", path, data, mode: 0o644, time, ifVersion: old?.version ?? 0 },
      signal,
    );
    return await ignoreErrno(["ESTALE", "EEXIST"], decided.then(() => true)) ?? false;
  }

  #read<T>(path: string, schema: z.ZodType<T>, mayWrite: (member: string) => boolean): T | undefined {
    const file = this.#ledger.get("files", path);
    if (file?.data === undefined || !mayWrite(file.by)) return undefined;
    try {
      return schema.parse(JSON.parse(Buffer.from(file.data, "base64").toString()));
    } catch {
      return undefined;
    }
  }
}
