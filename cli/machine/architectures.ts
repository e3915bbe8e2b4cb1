/** All that differs between the machines for which Deno is built. */
export const ARCHITECTURES = {
  x86_64: {
    debian: "amd64",
    npm: "x64",
    efi: "x64",
    loader: "lib64/ld-linux-x86-64.so.2",
    serial: "ttyS0",
    qemu: { package: "qemu-system-x86", machine: "q35", emulatedCpu: "Westmere" },
  },
  aarch64: {
    debian: "arm64",
    npm: "arm64",
    efi: "aa64",
    loader: "lib/ld-linux-aarch64.so.1",
    serial: "ttyAMA0",
    // The default processor has pointer authentication, which is very slow to emulate.
    qemu: { package: "qemu-system-arm", machine: "virt,gic-version=max", emulatedCpu: "cortex-a72" },
  },
} as const;

export type Architecture = keyof typeof ARCHITECTURES;

/** The kernel's command line. The first process needs nothing of it. */
export function commandLineOf(arch: Architecture): string {
  return `console=tty0 console=${ARCHITECTURES[arch].serial},115200 quiet panic=5`;
}
