import { InvalidArgumentError } from "commander";
import { join } from "node:path";
import { numberWithin } from "../base/command_line/option_values.ts";
import type { Command } from "../base/command_line/command.ts";
import { parseSize } from "../../lib/amounts.ts";
import { NineError } from "../../os/mod.ts";
import { Exit } from "../base/exit.ts";
import { temporaryFolder } from "../base/machine_paths.ts";
import { ARCHITECTURES } from "./architectures.ts";
import { readAbout, USUAL_FOLDER } from "./image_folder.ts";
import { canUseKvm, pressPowerButton, qemuArguments } from "./qemu.ts";
import { note, warn } from "../base/output.ts";
import { findTool } from "../base/system_tools.ts";
import { progress } from "../base/terminal/mod.ts";

/** With KVM, an image prints its first line within a few seconds. */
const SILENT_SECONDS = 20;

interface Options {
  readonly memory: number;
  readonly cpus: number;
  readonly network: string;
  readonly emulate?: boolean;
}

export function defineRun(command: Command): void {
  command
    .argument("[folder]", "as lux9 image build made it", USUAL_FOLDER)
    .argument("[qemu-arguments...]", "behind the folder and --")
    .option("--memory <size>", "the machine's memory, as 2G, or in MiB", mebibytesOf, 1024)
    .option("--cpus <count>", "its processors", numberWithin(1, 255), 1)
    .option("--network <netdev>", "as QEMU's -netdev", "user")
    .option("--emulate", "do not use KVM")
    .details(`
It shows the console until the machine is off. ^C presses the power button, and
a second ^C cuts the power. Without KVM a start takes about a minute.

Examples:
  lux9 image run
  lux9 image run pi --network tap,ifname=tap0,script=no
  lux9 image run lux9-image -- -device i6300esb`)
    .action(run);
}

async function run(
  folder: string,
  more: string[],
  { memory, cpus, network, emulate }: Options,
): Promise<void> {
  const { arch } = readAbout(folder);
  const program = findTool(`qemu-system-${arch}`);
  if (program === undefined) {
    const advice = `Debian: apt-get install ${ARCHITECTURES[arch].qemu.package}`;
    throw new NineError("ENOENT", `This needs the program qemu-system-${arch} (${advice})`);
  }
  const sockets = Deno.makeTempDirSync({ dir: temporaryFolder(), prefix: "lux9-qemu-" });
  const monitor = join(sockets, "monitor");
  const hasKvm = !emulate && canUseKvm(arch);
  progress.end();
  // In a session of its own, since ^C would end QEMU as a cut of the power does.
  const qemu = new Deno.Command(program, {
    args: [...qemuArguments({ folder, arch, memoryMiB: memory, cpus, network, hasKvm, monitor }), ...more],
    stdin: "null",
    stdout: hasKvm ? "piped" : "inherit",
    detached: true,
  }).spawn();
  const shown = hasKvm ? showKvmConsole(qemu.stdout) : undefined;
  let signals = 0;
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
    Deno.addSignalListener(signal, () => {
      if (++signals > 1) return qemu.kill("SIGKILL");
      // QEMU may not listen yet, or has just ended.
      pressPowerButton(monitor).catch(() => {});
      if (signal === "SIGINT") note("Pressed the power button. Another ^C cuts the power");
    });
  }
  const { success, code } = await qemu.status;
  await shown;
  Deno.removeSync(sockets, { recursive: true });
  if (signals > 1) throw new Exit("interrupted", "Cut the power");
  if (!success) {
    throw new Exit(
      "failed",
      `QEMU ended with code ${code}${hasKvm ? ": if KVM is the cause, add --emulate" : ""}`,
    );
  }
}

/** Prints the console, and warns if it stays empty. Inside a virtual machine, /dev/kvm can be there although its guests hang. */
async function showKvmConsole(output: ReadableStream<Uint8Array>): Promise<void> {
  const timer = setTimeout(() => {
    warn(
      `The machine has printed nothing for ${SILENT_SECONDS} seconds. KVM may not work here, as inside some virtual machines. ` +
        "Press ^C twice, and run the command again with --emulate",
    );
  }, SILENT_SECONDS * 1000);
  const watched = new TransformStream<Uint8Array, Uint8Array>({
    transform(bytes, next) {
      clearTimeout(timer);
      next.enqueue(bytes);
    },
  });
  // A write fails once the terminal has been closed. That error is ignored, so that the machine still shuts down cleanly.
  await output.pipeThrough(watched).pipeTo(Deno.stdout.writable, { preventClose: true, preventAbort: true })
    .catch(() => {});
  clearTimeout(timer);
}

function mebibytesOf(text: string): number {
  const mib = /^\d+$/.test(text) ? Number(text) : Math.ceil(parseSize(text) / 2 ** 20);
  if (mib >= 768 && mib <= 2 ** 20) return mib;
  throw new InvalidArgumentError("Write a size from 768M to 1T.");
}
