import { InvalidArgumentError, Option } from "commander";
import { join, resolve } from "node:path";
import { collect } from "../base/command_line/arguments.ts";
import type { Command } from "../base/command_line/command.ts";
import { parseSize } from "../../lib/amounts.ts";
import { checkName, parseInvitation } from "../../mesh/membership/mod.ts";
import { exists, NineError } from "../../os/mod.ts";
import { asUsage, Exit } from "../base/exit.ts";
import { type Architecture, ARCHITECTURES } from "./architectures.ts";
import type { ImagePlan } from "./build_image.ts";
import { DISK_BYTES } from "./disk.ts";
import { FILES, USUAL_FOLDER } from "./image_folder.ts";
import { print, printJson, printTable, shellWord } from "../base/output.ts";
import { bytesText } from "../../lib/text/bytes_text.ts";
import { momentText } from "../base/text/field_text.ts";
import { oneLine } from "../mesh/join.ts";

interface Options {
  readonly join?: string;
  readonly name?: string;
  readonly config?: string;
  readonly diskSize?: number;
  readonly arch?: Architecture;
  readonly release?: string;
  readonly kernel?: string;
  readonly module?: string[];
  readonly packages?: string;
  readonly json?: boolean;
}

const USUAL_NAME = "machine";
const USUAL_DISK_BYTES = 4_000_000_000;
const USUAL_CONFIG = `update: {channel: stable}
devices:
  sys: {driver: sys}
  sensors: {driver: sensors}
`;

export function defineBuild(command: Command): void {
  command
    .argument("[folder]", "where the image goes", USUAL_FOLDER)
    .option("--join <invitation>", "the invitation that lux9 invite printed; - reads the standard input")
    .option("--name <node>", `the machine's name in the mesh (default: ${USUAL_NAME})`)
    .option("--config <file>", "its first lux9.yaml (default: stable updates, /dev/sys and /dev/sensors)")
    .option("--disk-size <size>", "as 32GB (default: 4GB)", diskBytesOf)
    .addOption(
      new Option("--arch <name>", "default: that of this machine").choices(Object.keys(ARCHITECTURES)),
    )
    .option("--release <bundle>", "take Lux9 from this .tar.gz (default: this program)")
    .option("--kernel <package>", "Debian's package, as linux-image-6.12-amd64", packageOf)
    .option(
      "--module <name>",
      "add a kernel module, or a folder as drivers/hwmon; can be given several times",
      collect,
    )
    .option("--packages <dir>", "keep downloads in this folder, and use those that it has")
    .option("--json", "as JSON")
    .details(`
It needs no root, but Debian's apt, e2fsprogs and mtools. The machine must boot
before the invitation expires. Without --join, only the kernel and initramfs
are made, and a disk.img in the folder stays as it is.

Examples:
  lux9 image build --join "$(lux9 invite)" --name box
  lux9 invite --expires 7d | lux9 image build pi --join - --arch aarch64
  lux9 image build --module drivers/hwmon`)
    .action(build);
}

async function build(folder: string, options: Options): Promise<void> {
  const { arch, release, kernel, module: modules = [], packages, json } = options;
  const disk = await diskOf(folder, options);
  const { buildImage } = await import("./build_image.ts");
  Deno.mkdirSync(folder, { recursive: true });
  // Beside the result, so that a failed build changes nothing, and the sparse disk is never copied.
  const work = Deno.realPathSync(Deno.makeTempDirSync({ dir: resolve(folder), prefix: ".build-" }));
  const removeWork = () => Deno.removeSync(work, { recursive: true });
  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    Deno.addSignalListener(signal, () => (removeWork(), Deno.exit(new Exit("interrupted", "").code)));
  }
  try {
    const about = await buildImage({ arch, release, kernel, modules, packages, disk }, work);
    const names = Object.values(FILES).filter((name) => exists(join(work, name)));
    for (const name of names) Deno.renameSync(join(work, name), join(folder, name));
    const files = names.filter((name) => name !== FILES.about)
      .map((name) => ({ path: join(folder, name), bytes: Deno.statSync(join(folder, name)).size }));
    if (json) return printJson({ ...about, name: disk?.name, expires: disk?.expires, files });
    print(`Lux9 ${about.version} on Linux ${about.kernel}, for ${about.arch}`);
    printTable(files.map(({ path, bytes }) => [path, bytesText(bytes)]), [1]);
    if (disk === undefined) return;
    print(`It joins as ${disk.name} if it boots before ${momentText(disk.expires)}`);
    print(
      `Start it by lux9 image run${
        folder === USUAL_FOLDER ? "" : ` ${shellWord(folder)}`
      }, or write ${FILES.disk} to a disk`,
    );
  } finally {
    removeWork();
  }
}

/** Checks everything now that would keep a machine without a shell from starting. */
async function diskOf(
  folder: string,
  { join: given, name, config, diskSize }: Options,
): Promise<ImagePlan["disk"] & { expires: string } | undefined> {
  if (given === undefined) {
    if (name === undefined && config === undefined && diskSize === undefined) return undefined;
    throw new Exit("usage", "--name, --config and --disk-size are options of the disk: add --join LINE");
  }
  const invitation = oneLine(given === "-" ? await new Response(Deno.stdin.readable).text() : given);
  const { expires } = asUsage(() => parseInvitation(invitation, Math.floor(Date.now() / 1000)));
  asUsage(() => checkName(name ?? USUAL_NAME, "node"));
  const path = join(folder, FILES.disk);
  if (exists(path)) {
    throw new NineError(
      "EEXIST",
      `${path} exists, and may hold a node's files: move it away, or name another folder`,
    );
  }
  const text = config === undefined ? USUAL_CONFIG : Deno.readTextFileSync(config);
  const { parseConfig } = await import("../../node/config/mod.ts");
  const { SERVICE_KEYS } = await import("../../services/mod.ts");
  parseConfig(text, config, SERVICE_KEYS);
  return {
    invitation,
    name: name ?? USUAL_NAME,
    config: text,
    bytes: diskSize ?? USUAL_DISK_BYTES,
    expires: new Date(expires * 1000).toISOString(),
  };
}

function diskBytesOf(text: string): number {
  const bytes = parseSize(text.trim());
  if (bytes >= DISK_BYTES.min && bytes <= DISK_BYTES.max) return bytes;
  throw new InvalidArgumentError("Write a size from 1GB to 2TB.");
}

function packageOf(text: string): string {
  if (/^linux-image-[a-z0-9.+-]+$/.test(text)) return text;
  throw new InvalidArgumentError("Write the name of a package, as linux-image-amd64.");
}
