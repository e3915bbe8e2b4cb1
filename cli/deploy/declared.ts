import { join } from "node:path";
import { z } from "zod";
import { Serial } from "../../lib/async/serial.ts";
import { MeshFolder } from "../../mesh/runtime/mod.ts";
import { parseJson } from "../../node/releases/manifest/mod.ts";
import { ignoreErrno, replaceFile } from "../../os/mod.ts";

const RECORD = z.record(z.string(), z.string());

/** One thing that the fleet file declares, such as a policy or a voter. */
export interface Declaration {
  /** It has a node's key, and not its name, so that a replaced host starts afresh. */
  readonly id: string;
  /** The declared state and the present one, in any form that can be compared. */
  readonly wanted: string;
  readonly actual: string;
  readonly step: string;
  /** The note if a command has changed it since it was deployed. */
  readonly overruled: string;
  apply(): Promise<unknown>;
}

export interface Report {
  /** The steps that were taken, or in a dry run would be. */
  readonly steps: string[];
  readonly notes: string[];
}

/**
 * Remembers how each declaration was last deployed. A routine run must not undo what an admin has done since, such as closing a
 * policy, so only an edit of the fleet file overrules a command.
 */
export class Declared {
  readonly #writing = new Serial();
  readonly #deployed: Map<string, string>;

  private constructor(readonly file: string, readonly mesh: string, readonly isDry: boolean, text = "{}") {
    this.#deployed = new Map(Object.entries(parseJson(RECORD, text, `${file} (remove it to go on)`)));
  }

  /** `mesh` is the id of the mesh. */
  static async open(home: string, mesh: string, isDry: boolean): Promise<Declared> {
    const file = join(MeshFolder.of(home).path, "declared.json");
    return new Declared(file, mesh, isDry, await ignoreErrno(["ENOENT"], Deno.readTextFile(file)));
  }

  lastOf(id: string): string | undefined {
    return this.#deployed.get(`${this.mesh} ${id}`);
  }

  async settle({ id, wanted, actual, step, overruled, apply }: Declaration, report: Report): Promise<void> {
    if (this.lastOf(id) === wanted) {
      if (actual !== wanted) report.notes.push(overruled);
      return;
    }
    if (actual !== wanted) {
      if (!this.isDry) await apply();
      report.steps.push(step);
    }
    if (this.isDry) return;
    this.#deployed.set(`${this.mesh} ${id}`, wanted);
    await this.#writing.run(() => replaceFile(this.file, JSON.stringify(Object.fromEntries(this.#deployed))));
  }
}
