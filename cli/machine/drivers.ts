/** Chooses the kernel modules of an image. A package that is not installed has no modules.dep, so this reads the modules. */
import { Buffer } from "node:buffer";
import { basename } from "node:path";
import type { DriverIndex } from "../../machine/mod.ts";
import { NineError } from "../../os/mod.ts";
import { runTool } from "./tools.ts";

/** Names, or folders with their slash. A kernel may have one built in, or lack it. */
// deno-fmt-ignore
const USUAL = [
  // Virtual machines.
  "virtio_pci", "virtio_mmio", "virtio_blk", "virtio_scsi", "virtio_net", "virtio_console", "virtio_rng",
  "hv_storvsc", "hv_netvsc", "vmxnet3", "vmw_pvscsi",
  // Disks.
  "ahci", "ata_piix", "sd_mod", "nvme", "usb_storage", "uas", "mmc_block", "sdhci_pci", "sdhci_acpi",
  // Ethernet.
  "e1000", "e1000e", "igb", "igc", "r8169", "tg3", "r8152", "cdc_ether", "cdc_ncm", "asix", "ax88179_178a",
  // USB and serial lines.
  "xhci_pci", "ehci_pci", "ohci_pci", "uhci_hcd", "cdc_acm", "ftdi_sio", "ch341", "cp210x", "pl2303",
  // TPMs.
  "tpm_tis", "tpm_crb", "tpm_tis_spi", "tpm_ftpm_tee",
  // Sensors, the power button and watchdogs.
  "coretemp", "k10temp", "lm75", "thermal", "battery", "ac", "i2c_i801", "button", "gpio_keys",
  "i6300esb", "iTCO_wdt", "lpc_ich", "sp5100_tco", "wdat_wdt", "sbsa_gwdt",
];
/** `crc32c_generic` is the checksum of ext4's metadata. `evdev` has the power button, and input devices are on no bus. */
const ALWAYS = ["crc32c_generic", "ext4", "evdev"];

export interface Drivers {
  readonly index: DriverIndex;
  /** The uncompressed modules, by name. */
  readonly modules: ReadonlyMap<string, Uint8Array>;
}

/** `extra` has names of modules, which are loaded at every start, and folders, whose modules are loaded for their devices. */
export async function chooseDrivers(paths: readonly string[], extra: readonly string[]): Promise<Drivers> {
  const pathOf = new Map(paths.map((path) => [nameOf(basename(path).replace(/\.ko(\.xz)?$/, "")), path]));
  const always = ALWAYS.filter((name) => pathOf.has(name));
  const wanted = [...USUAL];
  for (const word of extra) {
    const folder = `/kernel/${word.replace(/\/$/, "")}/`;
    const found = [...pathOf].filter(([name, path]) =>
      word.includes("/") ? path.includes(folder) : name === nameOf(word)
    );
    if (found.length === 0) {
      throw new NineError(
        "ENOENT",
        `The kernel has no module ${word}: it is built in, or misspelt. Name one as lm90, or a folder as drivers/hwmon`,
      );
    }
    (word.includes("/") ? wanted : always).push(...found.map(([name]) => name));
  }

  const modules = new Map<string, Uint8Array>();
  const needs: Record<string, string[]> = {};
  const aliases: [string, string][] = [];
  // A set that grows is iterated to its end.
  const names = new Set([...always, ...wanted].filter((name) => pathOf.has(name)));
  for (const name of names) {
    const path = pathOf.get(name)!;
    const module = path.endsWith(".xz") ? await runTool("xz", ["-dc", path]) : Deno.readFileSync(path);
    const info = moduleInfo(module);
    const before = info("softdep").flatMap((text) => /pre:(.*?)(?:post:|$)/.exec(text)?.[1].split(" ") ?? []);
    needs[name] = [...before, ...info("depends").flatMap((text) => text.split(","))]
      .map(nameOf).filter((other) => pathOf.has(other));
    for (const other of needs[name]) names.add(other);
    for (const alias of info("alias")) aliases.push([alias, name]);
    modules.set(name, module);
  }
  return { index: { needs, aliases, always }, modules };
}

/** The kernel takes `-` and `_` in a module's name for the same. */
function nameOf(text: string): string {
  return text.replaceAll("-", "_");
}

/** The values of a key in the section .modinfo, which has strings `KEY=VALUE`. Offsets are those of ELF64 in elf(5). */
function moduleInfo(module: Uint8Array): (key: string) => string[] {
  const elf = Buffer.from(module.buffer, module.byteOffset, module.length);
  const u64 = (at: number) => Number(elf.readBigUInt64LE(at));
  const e_shoff = u64(0x28);
  const e_shentsize = elf.readUInt16LE(0x3a);
  const sections = Array.from({ length: elf.readUInt16LE(0x3c) }, (_, i) => {
    const at = e_shoff + i * e_shentsize;
    return { name: elf.readUInt32LE(at), start: u64(at + 0x18), end: u64(at + 0x18) + u64(at + 0x20) };
  });
  const names = sections[elf.readUInt16LE(0x3e)];
  const table = elf.toString("latin1", names.start, names.end);
  const { start, end } = sections.find(({ name }) => table.startsWith(".modinfo\0", name)) ??
    { start: 0, end: 0 };
  const lines = elf.toString("latin1", start, end).split("\0");
  return (key) =>
    lines.filter((line) => line.startsWith(`${key}=`)).map((line) => line.slice(key.length + 1));
}
