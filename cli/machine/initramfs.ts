import { basename, dirname, join } from "node:path";
import { constants, zstdCompressSync } from "node:zlib";
import { type Image, IMAGE_FILE, MODULES_FOLDER, PROGRAM } from "../../machine/mod.ts";
import { launchCommand } from "../../node/releases/versions/launch_command.ts";
import { type Architecture, ARCHITECTURES } from "./architectures.ts";
import { cpio, type CpioEntry, parentDirectories } from "./cpio.ts";
import type { Debian } from "./debian.ts";
import { filesBelow } from "./tools.ts";

/** Those of Deno and wasmtime. Lux9's own programs are the only ones on the machine. */
const LIBRARIES = ["libc.so.6", "libm.so.6", "libdl.so.2", "librt.so.1", "libpthread.so.0", "libgcc_s.so.1"];
const ZSTD_LEVEL = 6;

export interface InitramfsParts {
  readonly arch: Architecture;
  readonly image: Image;
  readonly debian: Debian;
  readonly modules: ReadonlyMap<string, Uint8Array>;
  /** The folder of the program. */
  readonly program: string;
}

/** The machine's root file system, compressed. It holds no secret, so it may be served by TFTP. */
export function initramfs({ arch, image, debian, modules, program }: InitramfsParts): Uint8Array {
  const files: CpioEntry[] = [];
  function add(path: string, contents: Uint8Array | string, mode = 0o644): void {
    const data = typeof contents === "string" ? new TextEncoder().encode(contents) : contents;
    files.push({ kind: "file", path: path.replace(/^\//, ""), mode, data });
  }
  add("init", initScript(program), 0o755);
  add(IMAGE_FILE, JSON.stringify(image));
  add("etc/passwd", "root:x:0:0::/tmp:\nnobody:x:65534:65534::/nonexistent:\n");
  add("etc/group", "root:x:0:\nnogroup:x:65534:\n");
  add("etc/nsswitch.conf", "passwd: files\ngroup: files\nhosts: files dns\n");
  add("etc/resolv.conf", "");
  const { loader } = ARCHITECTURES[arch];
  add(loader, Deno.readFileSync(debian.one(basename(loader))), 0o755);
  for (const name of LIBRARIES) add(`lib/${name}`, Deno.readFileSync(debian.one(name)), 0o755);
  for (const path of debian.all(/\/usr\/share\/doc\/[^/]+\/copyright$/)) {
    add(`usr/share/doc/${basename(dirname(path))}/copyright`, Deno.readFileSync(path));
  }
  for (const [name, module] of modules) add(`${MODULES_FOLDER}/${name}.ko`, module);
  for (const path of filesBelow(program)) {
    const source = join(program, path);
    add(`${PROGRAM}/${path}`, Deno.readFileSync(source), Deno.statSync(source).mode! & 0o100 ? 0o755 : 0o644);
  }
  // Deno starts before /dev is mounted.
  files.push(
    { kind: "device", path: "dev/console", mode: 0o600, major: 5, minor: 1 },
    { kind: "device", path: "dev/null", mode: 0o666, major: 1, minor: 3 },
    { kind: "device", path: "dev/urandom", mode: 0o666, major: 1, minor: 9 },
  );
  const archive = cpio([...parentDirectories(files.map(({ path }) => path)), ...files]);
  return zstdCompressSync(archive, {
    params: { [constants.ZSTD_c_compressionLevel]: ZSTD_LEVEL, [constants.ZSTD_c_checksumFlag]: 1 },
  });
}

/**
 * A line with #! takes one argument and sets no variable, so /init replaces itself by Deno with the right ones. Thus any
 * command line of the kernel boots the image. It mounts /proc first, without which Deno cannot load node: modules.
 */
function initScript(folder: string): string {
  const { command, args, env } = launchCommand(folder, false);
  const onMachine = (text: string) => text.replace(folder, PROGRAM);
  const argv = [command, ...args.slice(0, -1), `${PROGRAM}/machine/main.ts`].map(onMachine);
  const envp = Object.entries(env).map(([name, value]) => `${name}=${onMachine(value)}`);
  return `#!${argv[0]} -Aq
const strings = ${
  JSON.stringify([argv, envp])
}.map((list) => list.map((text) => new TextEncoder().encode(text + "\\0")));
const { of, value } = Deno.UnsafePointer;
const [argv, envp] = strings.map((list) => BigUint64Array.of(...list.map((bytes) => value(of(bytes))), 0n));
const execve = { parameters: ["buffer", "buffer", "buffer"], result: "i32" };
const mount = { parameters: ["buffer", "buffer", "buffer", "u64", "pointer"], result: "i32" };
const libc = Deno.dlopen("libc.so.6", { execve, mount }).symbols;
Deno.mkdirSync("/proc");
libc.mount(...["proc", "/proc", "proc"].map((text) => new TextEncoder().encode(text + "\\0")), 0n, null);
libc.execve(strings[0][0], argv, envp);
`;
}
