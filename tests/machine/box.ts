import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { type Architecture, ARCHITECTURES } from "../../cli/machine/architectures.ts";
import { copyOwnLux9 } from "../../cli/machine/lux9_copy.ts";
import { VERSION } from "../../cli/version.ts";
import { exists, LAUNCHER } from "../../os/mod.ts";
import { mustRun, which } from "../interop/command.ts";
import { processorArguments } from "../interop/guest/acceleration.ts";
import { cacheFolder } from "../interop/guest/cache.ts";
import { kernelMissing } from "../interop/guest/kernel.ts";
import type { LabNode } from "../mesh/lab.ts";
import { networkMissing } from "../mesh/network.ts";
import type { Said } from "../support/lux9_command.ts";
import { until } from "../support/slowness.ts";
import { Console, STEP_MS } from "./console.ts";

/** `needed` has programs, and absolute paths of firmware. */
export async function boxMissing(...needed: string[]): Promise<string | undefined> {
  const lacking = [...needed, "mformat", "mke2fs"].find((name) =>
    !(name.startsWith("/") ? exists(name) : which(name))
  );
  return lacking ? `needs ${lacking}` : await networkMissing() ?? await kernelMissing();
}

/** An image with the name box. It runs in the network namespace of its admin's node. */
export class Box {
  readonly folder: string;
  readonly image: string;

  constructor(readonly admin: LabNode, readonly arch: Architecture) {
    this.folder = admin.lab.network.folder;
    this.image = `${this.folder}/image`;
  }

  /** Also founds the mesh. The invitation lasts a day. */
  async build(config: string, ...options: string[]): Promise<void> {
    await this.admin.run("mesh", "init", "lab", "--name", "alpha");
    await this.admin.run("release", "init", "--root-key", `${this.folder}/root.key`);
    const line = (await this.admin.run("invite", "--expires", "1d")).trim();
    console.log(
      await mustRun(LAUNCHER, [
        "image",
        "build",
        this.image,
        "--join",
        line,
        "--name",
        "box",
        "--arch",
        this.arch,
        "--config",
        this.fileWith(config),
        "--packages",
        cacheFolder("image"),
        ...options,
      ], { timeoutMs: STEP_MS }),
    );
  }

  /** Publishes this program. Each edit is a path, a text in that file, and its replacement. */
  async publish(version: string, ...edits: string[][]): Promise<void> {
    const folder = `${this.folder}/${version}`;
    await copyOwnLux9(folder, this.arch, cacheFolder("image"));
    for (const path of ["deno.json", "package.json", "cli/version.ts"]) {
      edits.push([path, `"${VERSION}"`, `"${version}"`]);
    }
    for (const [path, from, to] of edits) {
      Deno.writeTextFileSync(`${folder}/${path}`, edited(`${folder}/${path}`, from, to));
    }
    await this.admin.run("release", "publish", folder);
  }

  /** Starts a program in the namespace. */
  start(...words: string[]): Console {
    return new Console([...this.admin.lab.network.on(this.admin.host), ...words]);
  }

  /** Boots by a firmware, which finds the kernel itself. */
  boot(firmware: string, netdev: string, ...more: string[]): Console {
    return this.start(
      `qemu-system-${this.arch}`,
      "-nodefaults",
      "-display",
      "none",
      "-serial",
      "stdio",
      "-m",
      "1024",
      ...processorArguments(this.arch),
      "-machine",
      ARCHITECTURES[this.arch].qemu.machine,
      "-bios",
      firmware,
      "-drive",
      `file=${this.image}/disk.img,format=raw,if=virtio`,
      "-device",
      "virtio-rng-pci",
      "-netdev",
      `${netdev},id=net0`,
      "-device",
      "virtio-net-pci,netdev=net0,romfile=",
      ...more,
    );
  }

  /** Starts a TPM that ends with its machine and keeps its key. Returns the arguments of QEMU for it. */
  async tpm(stack: AsyncDisposableStack): Promise<string[]> {
    const socket = `${Deno.makeTempDirSync({ dir: this.folder })}/tpm`;
    stack.use(
      this.start(
        "swtpm",
        "socket",
        "--tpm2",
        "--tpmstate",
        `dir=${this.folder}`,
        "--ctrl",
        `type=unixio,path=${socket}`,
      ),
    );
    await until("swtpm listens", () => exists(socket), STEP_MS);
    return [
      "-chardev",
      `socket,id=c,path=${socket}`,
      "-tpmdev",
      "emulator,id=t,chardev=c",
      "-device",
      "tpm-tis,tpmdev=t",
    ];
  }

  /** A command as the box's owner. */
  async run(...words: string[]): Promise<string> {
    return (await this.retry([...words, "--addr", "mesh!box"])).out;
  }

  put(text: string, path: string): Promise<string> {
    return this.run("put", this.fileWith(text), path);
  }

  /** Asserts the exit code, and returns all output. */
  async attest(code: number, ...options: string[]): Promise<string> {
    const said = await this.retry(["attest", "box", ...options], ({ out }) => out !== "");
    console.log(said.out + said.err);
    assert.equal(said.code, code, said.err);
    return said.out + said.err;
  }

  /** A command of the admin. The first request of each kind can take an emulated node longer than its peers wait. */
  async retry(words: string[], isAnswer = ({ code }: Said) => code === 0): Promise<Said> {
    let said: Said = { code: 1, out: "", err: "" };
    await until(words.join(" "), async () => {
      said = await this.admin.try(...words);
      if (isAnswer(said)) return true;
      console.log(said.err.trim());
      return await sleep(5000, false);
    }, STEP_MS);
    return said;
  }

  fileWith(text: string): string {
    Deno.writeTextFileSync(`${this.folder}/text`, text);
    return `${this.folder}/text`;
  }
}

export function edited(path: string, from: string, to: string): string {
  const text = Deno.readTextFileSync(path);
  assert.ok(text.includes(from), `${path} has ${from}`);
  return text.replace(from, to);
}
