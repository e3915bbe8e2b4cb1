/** Deno and wasmtime, from the npm package and the wheel that their makers publish. */
import { join, resolve } from "node:path";
import { indexSettings } from "../../lib/registries/mod.ts";
import { exists, reasonOf } from "../../os/mod.ts";
import { checkPinned, pinned } from "../pins.ts";
import { downloadPackage } from "./npm_packages.ts";
import { runDeno } from "./run_deno.ts";
import { publicListing } from "./public_listing.ts";

type Project = "deno" | "wasmtime";
type Architecture = typeof Deno.build.arch;

/** The path of the program or library in `folder`. It is downloaded once, and its hash is checked each time. */
export async function downloadBinary(project: Project, arch: Architecture, folder: string): Promise<string> {
  const pin = project.toUpperCase();
  const hashName = `${pin}_SHA256_${arch}`;
  const versioned = resolve(folder, `${project}-${pinned(`${pin}_VERSION`)}-${arch}`);
  const path = join(versioned, project === "deno" ? "deno" : "libwasmtime.so");
  if (exists(path)) {
    checkPinned(path, hashName);
    return path;
  }
  await Deno.mkdir(versioned, { recursive: true });
  const temporary = await Deno.makeTempDir({ dir: versioned, prefix: "tmp." });
  try {
    const fetched = await (project === "deno" ? unpackDeno : unpackWasmtime)(arch, temporary);
    checkPinned(fetched, hashName);
    await Deno.chmod(fetched, 0o755);
    await Deno.rename(fetched, path);
    return path;
  } finally {
    await Deno.remove(temporary, { recursive: true });
  }
}

/** Unpacks Deno's package as `temporary`/deno. Returns the path of the program, whose hash the caller must check. */
export async function unpackDeno(arch: Architecture, temporary: string): Promise<string> {
  const target = join(temporary, "deno");
  const cpu = arch === "aarch64" ? "arm64" : "x64";
  await downloadPackage(`@deno/linux-${cpu}-glibc`, pinned("DENO_VERSION"), target);
  return join(target, "deno");
}

/** Unpacks the library and its licence below `temporary`/wheel. Returns the path of the library, whose hash the caller must check. */
export async function unpackWasmtime(arch: Architecture, temporary: string): Promise<string> {
  const version = pinned("WASMTIME_VERSION");
  const release = `wasmtime-${version}`;
  const wheel = `${release}-py3-none-${pinned(`WASMTIME_PLATFORM_${arch}`)}.whl`;
  const binary = `wasmtime/linux-${arch}/_libwasmtime.so`;
  const settings = await indexSettings("wasmtime");
  const listings = [...settings.listings];
  try {
    if (settings.usesPublicIndex) {
      listings.push(await publicListing("wasmtime", version, temporary));
    }
  } catch (thrown) {
    // A machine without a network may have the wheel in a folder of find-links.
    if (listings.length === 0) throw thrown;
    console.error(`The public index cannot be asked: ${reasonOf(thrown)}`);
  }
  const program = ["run", "-A", "--no-config", "--no-lock", import.meta.resolve("./wheel_process.ts")];
  const args = [...program, wheel, binary, `${release}.dist-info/licenses/LICENSE`];
  // Other users can read a command line, and these URLs may have passwords.
  await runDeno(args, settings, temporary, { LUX9_LISTINGS: JSON.stringify(listings) });
  return join(temporary, "wheel", binary);
}
