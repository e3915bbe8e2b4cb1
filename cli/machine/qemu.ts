import { accessSync, constants } from "node:fs";
import { resolve } from "node:path";
import { type Architecture, ARCHITECTURES, commandLineOf } from "./architectures.ts";
import { FILES } from "./image_folder.ts";

/** On a busy host an emulated timer comes too late for the kernel's check, which panics. Mitigations protect nothing there. */
export const EMULATED_OPTIONS = " no_timer_check mitigations=off";

export interface Guest {
  readonly folder: string;
  readonly arch: Architecture;
  readonly memoryMiB: number;
  readonly cpus: number;
  /** As QEMU's -netdev, without an id. */
  readonly network: string;
  readonly hasKvm: boolean;
  /** The path of a socket on which QEMU takes commands. */
  readonly monitor: string;
}

export function qemuArguments({ folder, arch, memoryMiB, cpus, network, hasKvm, monitor }: Guest): string[] {
  const { machine, emulatedCpu } = ARCHITECTURES[arch].qemu;
  const commandLine = commandLineOf(arch) + (hasKvm ? "" : EMULATED_OPTIONS);
  const escaped = (path: string) => path.replaceAll(",", ",,");
  return [
    "-nodefaults",
    "-display",
    "none",
    "-machine",
    machine,
    "-m",
    `${memoryMiB}`,
    "-smp",
    `${cpus}`,
    ...hasKvm ? ["-accel", "kvm", "-cpu", "host"] : ["-accel", "tcg", "-cpu", emulatedCpu],
    "-kernel",
    resolve(folder, FILES.kernel),
    "-initrd",
    resolve(folder, FILES.initramfs),
    "-append",
    commandLine,
    "-drive",
    `file=${escaped(resolve(folder, FILES.disk))},format=raw,if=virtio`,
    "-netdev",
    `${network},id=net0`,
    "-device",
    "virtio-net-pci,netdev=net0,romfile=",
    "-device",
    "virtio-rng-pci",
    "-serial",
    "stdio",
    "-monitor",
    `unix:${escaped(monitor)},server=on,wait=off`,
  ];
}

export function canUseKvm(arch: Architecture): boolean {
  try {
    accessSync("/dev/kvm", constants.R_OK | constants.W_OK);
    return arch === Deno.build.arch;
  } catch {
    return false;
  }
}

/** Presses the guest's power button. */
export async function pressPowerButton(monitor: string): Promise<void> {
  const connection = await Deno.connect({ transport: "unix", path: monitor });
  await connection.write(new TextEncoder().encode("system_powerdown\n"));
  // QEMU drops the commands of a client that has gone.
  await connection.readable.pipeTo(new WritableStream());
}
