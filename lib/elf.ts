type Architecture = typeof Deno.build.arch;

/** `e_machine` of elf(5), for the architectures that Lux9 runs on. */
export const ELF_MACHINES: Readonly<Record<Architecture, number>> = { x86_64: 62, aarch64: 183 };

/** Reads the first 20 bytes of a little-endian ELF file. Undefined for any other architecture. */
export function elfArchitecture(header: Uint8Array): Architecture | undefined {
  const machine = header[18] | header[19] << 8;
  return (Object.keys(ELF_MACHINES) as Architecture[]).find((name) => ELF_MACHINES[name] === machine);
}
