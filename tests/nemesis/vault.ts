/** A vault on a small disk that the machines with whole copies share, as they might a NAS. */
import { readdirSync, readFileSync, renameSync, statSync, writeFileSync } from "node:fs";
import type { Random } from "../fuzz/random.ts";
import { mustRun, run } from "../interop/command.ts";
import { guard } from "../interop/guard.ts";
import type { Ledger, Tree } from "./ledger.ts";
import type { Machine } from "./machine.ts";

const UNMOUNT = 'umount -l "$1"; rm -rf --one-file-system "$1"';

export class Vault implements AsyncDisposable {
  #isUnplugged = false;

  private constructor(
    readonly disk: string,
    readonly machines: readonly Machine[],
    readonly guarded: AsyncDisposable,
  ) {}

  static async add(folder: string, machines: readonly Machine[]): Promise<Vault> {
    const disk = `${folder}/vault-disk`;
    await Deno.mkdir(disk);
    const vault = new Vault(disk, machines, guard(UNMOUNT, disk));
    await mustRun("mount", ["-t", "tmpfs", "-o", "size=192m,mode=700", "tmpfs", disk]);
    for (const { node } of machines) {
      const { paperKey } = JSON.parse(await node.run("vault", "add", "data", vault.#folder, "--json"));
      if (paperKey !== undefined) await Deno.writeTextFile(vault.#key, paperKey);
    }
    return vault;
  }

  /** Unplugs or fills the disk, ends both, or flips a bit in an object. Returns a line for the log. */
  async strike(random: Random): Promise<string> {
    const kind = random.pick(["unplug", "fill", "flip", "end", "end"]);
    const choice = random.below(2 ** 31);
    if (kind === "end") await this.endFaults();
    else if (kind === "fill") await run("sh", ["-c", 'cat /dev/zero >>"$0"', `${this.disk}/ballast`]);
    else if (this.#isUnplugged) return "is unplugged";
    else if (kind === "unplug") {
      renameSync(this.#folder, `${this.#folder}-away`);
      this.#isUnplugged = true;
    } else {
      const objects = readdirSync(this.#folder, { recursive: true, encoding: "utf8" }).filter((path) =>
        /\/[0-9a-f]{32}$/.test(path)
      );
      const path = `${this.#folder}/${objects[choice % objects.length]}`;
      try {
        const bytes = readFileSync(path);
        bytes[choice % bytes.length] ^= 1;
        writeFileSync(path, bytes, { flag: "r+" });
      } catch {
        return "has just removed the object";
      }
    }
    return kind;
  }

  async endFaults(): Promise<void> {
    if (this.#isUnplugged) renameSync(`${this.#folder}-away`, this.#folder);
    this.#isUnplugged = false;
    await run("rm", ["-f", `${this.disk}/ballast`]);
  }

  /** Ends the faults and repairs the vault. Then it and the paper key must give every acknowledged write. */
  async check(ledgers: readonly Ledger[]): Promise<void> {
    await this.endFaults();
    const [{ node: first }] = this.machines;
    for (const { node } of this.machines) await node.run("vault", "sync", "--heal");
    await first.run("vault", "restore", this.#folder, "--key", this.#key, "--as", "restored");
    const files = `${this.disk}-files`;
    await first.run("get", "-r", "/vol/restored", files);
    await first.run("unmount", "/vol/restored");
    await first.run("volume", "rm", "restored", "--yes");
    const tree: Tree = new Map(
      readdirSync(files, { recursive: true, encoding: "utf8" }).filter((path) =>
        statSync(`${files}/${path}`).isFile()
      )
        .map((path) => [path, Deno.readFileSync(`${files}/${path}`)]),
    );
    await Deno.remove(files, { recursive: true });
    const problems = ledgers.flatMap((ledger) => [...ledger.damage(tree), ...ledger.lost(tree).values()]);
    if (problems.length > 0) {
      throw new Error(["The restored volume lacks writes:", ...problems.slice(0, 20)].join("\n  "));
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await run("sh", ["-c", UNMOUNT, "sh", this.disk]);
    await this.guarded[Symbol.asyncDispose]();
  }

  get #folder(): string {
    return `${this.disk}/vault`;
  }

  get #key(): string {
    return `${this.disk}-key`;
  }
}
