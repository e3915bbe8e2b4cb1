/** The processor on which guests run. */
import { type Architecture, ARCHITECTURES } from "../../../cli/machine/architectures.ts";
import { canUseKvm } from "../../../cli/machine/qemu.ts";

/** Whether `LUX9_TEST_KVM=1` asks for KVM. Inside a virtual machine, /dev/kvm can be there although its guests hang. */
export function isKvmWanted(): boolean {
  return Deno.env.get("LUX9_TEST_KVM") === "1";
}

/** QEMU's arguments for KVM if that is wanted, and otherwise for an emulated processor. */
export function processorArguments(
  arch: Architecture,
  emulatedCpu: string = ARCHITECTURES[arch].qemu.emulatedCpu,
): string[] {
  const isKvm = isKvmWanted() && canUseKvm(arch);
  return isKvm ? ["-accel", "kvm", "-cpu", "host"] : ["-accel", "tcg", "-cpu", emulatedCpu];
}
