/** A vault on a small disk that the machines with whole copies share, as they might a NAS. */
import { readdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { Tree } from "../../9p/mod.ts";
import type { Random } from "../fuzz/random.ts";
import { mustRun, run } from "../interop/command.ts";
import { guard } from "../interop/guard.ts";
import type { Lab, LabNode } from "../mesh/lab.ts";
import { mustBeNone } from "./checks.ts";
import { type Ledger, treeIn } from "./ledger.ts";
import type { Machine } from "./machine.ts";

const UNMOUNT = 'umount -l "$1"; rm -rf --one-file-system "$1"';
/** A flipped bit can hit an old version that no node has any more. A restore must then say so, and still give all present files. */
const ONLY_OLD_POINTS =
  /^(?:(?!lux9:).*\n)*lux9: .*In the vault, \d+ objects? \w+ changed\nlux9: .*Only earlier restore points need them.*\s*$/;

export class Vault implements AsyncDisposable {
  #isUnplugged = false;
  #hasFlipped = false;

  private constructor(
    readonly disk: string,
    readonly machines: readonly Machine[],
    /** A node outside the mesh, which no fault hits. */
    readonly rescuer: LabNode,
    readonly guarded: AsyncDisposable,
  ) {}

  static async add(lab: Lab, machines: readonly Machine[], diskMib: number): Promise<Vault> {
    const disk = `${lab.network.folder}/vault-disk`;
    const rescuer = await lab.add("rescuer", { host: machines[0].name });
    await Deno.mkdir(disk);
    const vault = new Vault(disk, machines, rescuer, guard(UNMOUNT, disk));
    await mustRun("mount", ["-t", "tmpfs", "-o", `size=${diskMib}m,mode=700`, "tmpfs", disk]);
    for (const machine of machines) await vault.store(machine, "data");
    return vault;
  }

  async store({ node }: Machine, volume: string): Promise<void> {
    const { paperKey } = JSON.parse(await node.run("vault", "add", volume, this.#folder, "--json"));
    if (paperKey !== undefined) await Deno.writeTextFile(this.key, paperKey);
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
        this.#hasFlipped = true;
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
    for (const { node } of this.machines) await node.run("vault", "sync", "data", "--heal");
    await this.restore("data", (files) => {
      const tree = treeIn(files);
      mustBeNone(
        "The restored volume lacks writes",
        ledgers.flatMap((ledger) => [...ledger.damage(tree), ...ledger.lost(tree).values()]),
      );
    });
  }

  /** Restores a volume from the disk and the paper key alone, and calls `check` with a folder of its files. */
  async restore(volume: string, check: (files: string) => unknown): Promise<void> {
    const files = `${this.disk}-files`;
    const words = ["vault", "restore", volume, this.#folder, "--key", this.key, "--as", "restored"];
    const { code, err } = await this.rescuer.try(...words);
    if (code !== 0 && !(code === 1 && this.#hasFlipped && ONLY_OLD_POINTS.test(err))) {
      throw new Error(`lux9 ${words.join(" ")} ended with ${code}: ${err}`);
    }
    await this.rescuer.run("get", "-r", "/vol/restored", files);
    await check(files);
    await using tree = await Tree.dial(this.rescuer.node.socket);
    for (const line of ["unmount /vol/restored", "volume rm restored"]) await tree.writeFile("/ctl", line);
    await Deno.remove(files, { recursive: true });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await run("sh", ["-c", UNMOUNT, "sh", this.disk]);
    await this.guarded[Symbol.asyncDispose]();
  }

  get #folder(): string {
    return `${this.disk}/vault`;
  }

  get key(): string {
    return `${this.disk}-key`;
  }
}
