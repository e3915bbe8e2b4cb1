/** Programs of others against /dav. `deno task suite webdav-clients` runs it with 5,000 files. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { HttpRig } from "../http/rig.ts";
import { mustRun, which } from "../interop/command.ts";
import { guard } from "../interop/guard.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { ok } from "../support/lux9_command.ts";

const FILES = Number(Deno.env.get("LUX9_DAV_FILES") ?? 40);
const SECONDS_MAX = 120 + FILES / 5;
const NAMES = ["plain", "a b", "größe", "u\u0308ber", "日本語", "100%25", "a+b&c=d", "what?;#", "<b>", "😀"];

/** Each script copies the folder `in` to $URL/copy, and from there to `out`. */
const CLIENTS = [
  { name: "rclone", missing: absent("rclone") },
  { name: "cadaver", missing: absent("cadaver") },
  { name: "davfs2", missing: absent("mount.davfs") ?? await cannotMount() },
  {
    name: "gvfs",
    missing: absent("gio") ?? absent("dbus-run-session") ??
      (existsSync("/usr/libexec/gvfsd-dav") ? undefined : "gvfs-backends is not installed"),
  },
];

for (const data of ["volume", "folder"] as const) {
  interopTest(`litmus passes whole on a ${data}`, absent("litmus"), async () => {
    await using rig = await HttpRig.start({ data });
    const said = await mustRun("litmus", ["-k", `${rig.url}/dav/data/`, "me", rig.token], {
      cwd: rig.node.home,
    });
    const passed = Array.from(said.matchAll(/(\d+) passed, 0 failed/g), ([, count]) => Number(count));
    assert.equal(passed.length, 5, said);
    // hyper drops the fragment of a request line before we see it.
    assert.doesNotMatch(said.replace(/delete_fragment\.+ WARNING/, ""), /WARNING|SKIPPED/);
    console.log(`litmus: ${passed.join(" + ")} passed`);
  });
}

for (const { name, missing } of CLIENTS) {
  interopTest(`${name} copies ${FILES} files in and out`, missing, async () => {
    await using rig = await HttpRig.start();
    await using cleanup = new AsyncDisposableStack();
    const cwd = await Deno.makeTempDir({ prefix: "lux9-dav-" });
    cleanup.defer(() => Deno.remove(cwd, { recursive: true }));
    cleanup.use(guard('umount -il "$1"', `${cwd}/mnt`));
    makeFiles(`${cwd}/in`);
    await mustRun("timeout", [
      "-k5",
      `${SECONDS_MAX}`,
      "sh",
      "-e",
      `${import.meta.dirname}/clients/${name}.sh`,
    ], {
      cwd,
      env: {
        HOME: cwd,
        URL: `${rig.url}/dav/data`,
        TOKEN: rig.token,
        LC_ALL: "C.UTF-8",
        no_proxy: "127.0.0.1",
      },
      timeoutMs: (SECONDS_MAX + 10) * 1000,
    });
    await ok("get", "-r", "--home", rig.node.home, "/data/copy", `${cwd}/by-9p`);
    const sums = await checksums(`${cwd}/in`);
    assert.equal(sums.length, FILES);
    assert.deepEqual(await checksums(`${cwd}/by-9p`), sums);
    assert.deepEqual(await checksums(`${cwd}/out`), sums);
  });
}

/** Half of them are in one folder. The first is empty, and one in 500 has 3 MB. */
function makeFiles(folder: string): void {
  for (let n = 0; n < FILES; n++) {
    const path = `${folder}/${n % 2 ? "large" : `földer ${n % 7}`}/${NAMES[n % NAMES.length]}-${n}`;
    const outputLength = n % 500 === 1 ? 3_000_000 : n * 7919 % 16_384;
    Deno.mkdirSync(dirname(path), { recursive: true });
    Deno.writeFileSync(path, createHash("shake128", { outputLength }).update(`${n}`).digest());
  }
}

async function checksums(cwd: string): Promise<string[]> {
  return (await mustRun("find", [".", "-type", "f", "-exec", "sha256sum", "{}", "+"], { cwd })).trim().split(
    "\n",
  ).sort();
}

function absent(program: string): string | undefined {
  return which(program) ? undefined : `${program} is not installed`;
}

async function cannotMount(): Promise<string | undefined> {
  try {
    await mustRun("unshare", ["--mount", "sh", "-c", ": <>/dev/fuse"]);
  } catch {
    return "davfs2 needs /dev/fuse and the right to mount";
  }
}
