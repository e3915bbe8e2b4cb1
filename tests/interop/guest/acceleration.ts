/** Whether guests run at all, and on which processor. */
import { type Architecture, ARCHITECTURES } from "../../../cli/machine/architectures.ts";
import { canUseKvm } from "../../../cli/machine/qemu.ts";

/** The reason for skipping a guest under `./lux9 test --no-guests`, or undefined. */
export function guestsLeftOut(): string | undefined {
  return Deno.env.get("LUX9_TEST_NO_GUESTS") === "1" ? "--no-guests leaves out guests" : undefined;
}

/**
 * QEMU's arguments for KVM if `LUX9_TEST_KVM=1` asks for it, and otherwise for an emulated processor. Inside a virtual machine,
 * /dev/kvm can be there although its guests hang.
 */
export function processorArguments(
  arch: Architecture,
  emulatedCpu: string = ARCHITECTURES[arch].qemu.emulatedCpu,
): string[] {
  const isKvm = Deno.env.get("LUX9_TEST_KVM") === "1" && canUseKvm(arch);
  return isKvm ? ["-accel", "kvm", "-cpu", "host"] : ["-accel", "tcg", "-cpu", emulatedCpu];
}
