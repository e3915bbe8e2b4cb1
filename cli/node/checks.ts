import { dirname } from "node:path";
import { kernelHas9p } from "../mount/kernel_has_9p.ts";
import { mountsWithoutMaxRead } from "../mount/ninepfuse/mount_entry.ts";
import { formatAddress } from "../../9p/client_only.ts";
import { runsBundled } from "../../node/releases/program/mod.ts";
import { exists, PROGRAM_ROOT, reasonOf } from "../../os/mod.ts";
import { c } from "../../os/libc/mod.ts";
import { spaceAt } from "../../os/libc/disk_space.ts";
import { findLibrary, WasmEngine, WASMTIME_VERSION } from "../../translators/engine/mod.ts";
import { galleryFolder } from "../../translators/gallery/mod.ts";
import { findTool, type Language, LANGUAGES } from "../../translators/sdk/mod.ts";
import { containerOf, isLocked } from "../base/home_container.ts";
import { Exit } from "../base/exit.ts";
import { temporaryFolder } from "../base/machine_paths.ts";
import { homeOf, homePath, unlockCommand } from "../base/home.ts";
import { adviceFor, isMounted, readPlacements } from "../sharing/placements/mod.ts";
import { readModuleFiles } from "../translators/modules/module_files.ts";
import { visible } from "../base/output.ts";
import { findFusermount, fuseMissing } from "../mount/fuse_missing.ts";
import { addressOf, type ConnectOptions, connectToNode, isUnreachable } from "../base/connect.ts";
import { bytesText } from "../../lib/text/bytes_text.ts";
import { VERSION } from "../version.ts";
import { grantedPaths } from "./granted_paths_check.ts";
import { type Requirement, REQUIREMENTS } from "./requirements.ts";

/** One line of `lux9 doctor`. */
export interface Check {
  readonly name: string;
  readonly state: "ok" | "warn" | "fail";
  readonly found: string;
  /** Advice; absent if the check passed. */
  readonly advice?: string;
}

/** The Deno that everything is tested with. */
const DENO_TESTED = "2.9.11";
const PACKAGES = ["commander", "yaml", "zod"];
const DISK_BYTES_LOW = 1024 ** 3;
/** Each open host file, and each connection, takes one. */
const FILES_LOW = 1024;
const OTHER_HOME = "Choose another data directory with --home DIR";

const ok = (name: string, found: string): Check => ({ name, state: "ok", found });
const warning = (name: string, found: string, advice: string): Check => ({
  name,
  state: "warn",
  found,
  advice,
});
const failure = (name: string, found: string, advice: string): Check => ({
  name,
  state: "fail",
  found,
  advice,
});

/** All checks, in the order in which one that fails explains the next. */
export const CHECKS: readonly ((options: ConnectOptions) => Check | Promise<Check>)[] = [
  program,
  deno,
  packages,
  libc,
  openFiles,
  home,
  disk,
  fuse,
  mounting,
  wasmtime,
  ...REQUIREMENTS.map((one) => () => requirement(one)),
  grantedPaths,
  ...Object.values(LANGUAGES).filter(({ tools }) => tools.length > 0).map((language) => () =>
    tools(language)
  ),
  node,
];

function program(): Check {
  const caches = Deno.env.get("DENO_DIR");
  const form = runsBundled() ? "bundled" : "run from source";
  return ok("program", `${VERSION} in ${PROGRAM_ROOT}/, ${form}${caches ? `, caches in ${caches}` : ""}`);
}

function deno(): Check {
  const { deno } = Deno.version;
  const [major, minor] = deno.split(".").map(Number);
  const [wantMajor, wantMinor] = DENO_TESTED.split(".").map(Number);
  if (major === wantMajor && minor >= wantMinor) return ok("deno", `${deno} on ${Deno.build.target}`);
  const advice = `Unset LUX9_DENO, and start Lux9 with its launcher, lux9, which installs ${DENO_TESTED}`;
  return failure("deno", `${deno}, but ${DENO_TESTED} or a later 2.x is required`, advice);
}

async function packages(): Promise<Check> {
  const missing: string[] = [];
  const loads = [() => import("commander"), () => import("yaml"), () => import("zod")];
  for (const [i, load] of loads.entries()) await load().catch(() => missing.push(PACKAGES[i]));
  if (missing.length === 0) return ok("packages", PACKAGES.join(", "));
  const advice = `With a network: rm -r ${Deno.env.get("DENO_DIR") ?? "$DENO_DIR"} && lux9 version`;
  return failure("packages", `${missing.join(", ")} missing`, advice);
}

function libc(): Check {
  try {
    return ok("libc", `libc.so.6 by FFI, process ${c.getpid()}`);
  } catch (thrown) {
    const advice = "Host folders cannot be served. Run on Linux with glibc, with deno run -A or --allow-ffi";
    return failure("libc", reasonOf(thrown), advice);
  }
}

function openFiles(): Check {
  const line = /^Max open files\s+(\d+|unlimited)/m.exec(Deno.readTextFileSync("/proc/self/limits"));
  const limit = line?.[1] === "unlimited" ? Infinity : Number(line?.[1] ?? 0);
  if (limit >= FILES_LOW) return ok("open files", `at most ${limit}`);
  const advice = `Raise the limit before lux9 up: ulimit -n 20000`;
  return warning("open files", `at most ${limit}`, advice);
}

function home(options: ConnectOptions): Check {
  let path: string;
  try {
    path = homePath(options.home);
  } catch (thrown) {
    return failure("home", reasonOf(thrown), "Pass --home DIR");
  }
  if (isLocked(path)) {
    return warning("home", `${path} is encrypted and locked`, `Run ${unlockCommand(options.home)}`);
  }
  const container = containerOf(path);
  if (container && exists(`${container}/plain`)) {
    return warning("home", `${container}/plain is not erased yet`, "Run lux9 home encrypt again");
  }
  try {
    const { isDirectory, mode, uid } = Deno.statSync(path);
    if (!isDirectory) {
      return failure("home", `${path} is not a folder`, OTHER_HOME);
    }
    if (uid !== null && uid !== Deno.uid() && Deno.uid() !== 0) {
      return failure("home", `${path} belongs to user ${uid}`, OTHER_HOME);
    }
    if ((mode ?? 0) & 0o077) {
      const advice = `Other users have access to it: chmod 700 ${path}`;
      return warning("home", `${path}, mode 0${((mode ?? 0) & 0o777).toString(8)}`, advice);
    }
    return ok("home", container ? `${path}, encrypted` : path);
  } catch (thrown) {
    if (!(thrown instanceof Deno.errors.NotFound)) {
      return failure("home", reasonOf(thrown), OTHER_HOME);
    }
    return ok("home", `${path} does not exist yet: lux9 up makes it`);
  }
}

async function disk(options: ConnectOptions): Promise<Check> {
  let folder = homePath(options.home);
  while (folder !== "/" && !exists(folder)) folder = dirname(folder);
  const { totalBytes, availableBytes: free } = await spaceAt(folder);
  if (totalBytes === 0) {
    return ok("disk", `the file system of ${folder} reports no size, so its free space is unknown`);
  }
  const found = `${bytesText(free)} free in ${folder}`;
  if (free >= DISK_BYTES_LOW) return ok("disk", found);
  return warning("disk", found, "Free disk space, or choose another data directory with --home DIR");
}

function fuse(): Check {
  const name = "/dev/fuse";
  const advice = fuseMissing();
  if (advice !== undefined) return warning(name, "lux9 mount cannot use it", advice);
  const helper = findFusermount();
  return ok(name, helper ? `with ${helper}` : "as root");
}

async function mounting(): Promise<Check> {
  const name = "mounting";
  const plain = mountsWithoutMaxRead();
  if (plain.length > 0) {
    const folders = plain.map(visible).join(", ");
    const found =
      `9pfuse lacks the mount option max_read on ${folders}, so tail, tac and tar give wrong results there`;
    return warning(name, found, "Unmount with lux9 umount DIR, and mount with lux9 mount --with 9pfuse DIR");
  }
  const { has, why } = await kernelHas9p();
  if (fuseMissing() === undefined) return ok(name, `lux9 mount DIR uses fuse${has ? `; v9fs: ${why}` : ""}`);
  if (has) {
    if (Deno.uid() === 0) return ok(name, `v9fs: ${why}`);
    return warning(name, `v9fs: ${why}, but mounting needs root`, "lux9 mount shows the command to run");
  }
  const advice = "Everything but mounting works; lux9 mount shows what to install";
  return warning(name, `FUSE is not ready; ${why}`, advice);
}

/** Whether translators can run: an engine is started for that, and tests itself. */
async function wasmtime(): Promise<Check> {
  const name = "wasmtime";
  const folder = await Deno.makeTempDir({ dir: temporaryFolder(), prefix: "lux9-doctor-" });
  try {
    await using engine = new WasmEngine({ folder, workersMax: 1 });
    const { path, hash } = await readModuleFiles(galleryFolder("head"));
    await engine.prepare({ path, hash }, false, "doctor");
    return ok(name, `${WASMTIME_VERSION}, ${findLibrary()}, passes its self-test`);
  } catch (thrown) {
    const advice = "Everything but computed files works without it";
    return warning(name, reasonOf(thrown), advice);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

async function requirement({ name, feature, needs, otherwise, probe }: Requirement): Promise<Check> {
  const reason = await Promise.try(probe).catch(reasonOf);
  if (reason === undefined) return ok(name, feature);
  return warning(name, reason, `Affected: ${feature}. Needs ${needs}. ${otherwise}`);
}

/** The compilers for writing translators. No other command needs them. */
async function tools({ title, tools }: Language): Promise<Check> {
  const name = `translators in ${title}`;
  const found: string[] = [];
  for (const tool of tools) {
    const { found: isThere, detail } = await findTool(tool);
    if (!isThere) {
      const advice = `Only needed to build them: ${tool.install}`;
      return warning(name, `${tool.name} is missing: ${visible(detail)}`, advice);
    }
    found.push(tool.answer === "folder" ? tool.name : `${tool.name} ${detail}`);
  }
  return ok(name, found.join(", "));
}

async function node(options: ConnectOptions): Promise<Check> {
  const name = "node";
  try {
    const at = formatAddress(addressOf(options));
    const started = performance.now();
    await using tree = await connectToNode(options);
    await tree.stat("/");
    const ms = (performance.now() - started).toFixed(1);
    const home = options.addr === undefined ? homeOf(options.home) : undefined;
    const away = home && readPlacements(home).find((one) => !isMounted(home, one));
    if (away) {
      const found = `${at} answers, but ${visible(away.folder)} does not show the volume ${away.name}`;
      return warning(name, found, adviceFor(away));
    }
    return ok(name, `${at} answers in ${ms} ms (${tree.client.dialect}, msize ${tree.client.msize})`);
  } catch (thrown) {
    if (!(thrown instanceof Exit)) {
      return failure(name, reasonOf(thrown), "See lux9 why /");
    }
    if (!isUnreachable(thrown)) return failure(name, thrown.message, "Run lux9 down && lux9 up --detach");
    return warning(name, thrown.message, "Start one with lux9 up");
  }
}
