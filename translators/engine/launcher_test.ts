import assert from "node:assert/strict";
import { cp } from "node:fs/promises";
import { join } from "node:path";
import { pinned } from "../../cli/pins.ts";
import { WASMTIME_SHA256, WASMTIME_VERSION } from "../wasmtime/library.ts";
import { LAUNCHER, PROGRAM_ROOT } from "../../os/mod.ts";

/** What the launcher calls, but for what may bring pip. */
const TOOLS = "sh sha256sum readlink mktemp find rm mv ln mkdir cp tail sed grep stat uname chmod cat";

/**
 * A folder that looks as after a first start without wasmtime, with a program that says that it runs. With `ownDeno`,
 * other users can run it as well, wherever the checkout is.
 */
async function installed(program = `console.log("it runs")`, { ownDeno = false } = {}) {
  const folder = await Deno.makeTempDir({ prefix: "lux9-launcher-" });
  const deno = ownDeno ? join(folder, "deno") : Deno.execPath();
  if (ownDeno) await Deno.link(Deno.execPath(), deno).catch(() => Deno.copyFile(Deno.execPath(), deno));
  const root = join(folder, "lux9");
  const bin = join(root, "bin");
  for (const dir of [bin, join(root, "cli"), join(root, "os"), join(root, ".lux9/deno-dir/npm")]) {
    await Deno.mkdir(dir, { recursive: true });
  }
  await Deno.copyFile(LAUNCHER, join(root, "lux9"));
  await cp(join(PROGRAM_ROOT, "cli/launcher"), join(root, "cli/launcher"), { recursive: true });
  await Deno.writeTextFile(join(root, "deno.json"), "{}");
  await Deno.writeTextFile(join(root, "deno.lock"), "{}");
  await Deno.writeTextFile(join(root, "cli/main.ts"), program);
  await Deno.writeTextFile(join(root, "os/no_inspector.ts"), "");
  const ready = `.lux9/deno-dir/lux9-ready-${pinned("DENO_VERSION")}`;
  const stamp = `
    for tool in ${TOOLS}; do ln -s "$(command -v $tool)" bin/; done
    { sha256sum <deno.lock; echo https://mirror.invalid/; } >.lux9/deno-dir/npm/lux9-packages
    { sha256sum <deno.lock; printf '%s\\n' "$DENO" "$DENO"; stat -L -c '%i %s %Y' -- "$DENO"; } >${ready}`;
  const made = await new Deno.Command("sh", {
    args: ["-c", stamp],
    cwd: root,
    env: { DENO: deno },
  }).output();
  assert.ok(made.success, new TextDecoder().decode(made.stderr));
  const startAt = async (root: string, options: Deno.CommandOptions) => {
    const { code, stdout, stderr } = await new Deno.Command(join(root, "lux9"), {
      ...options,
      clearEnv: true,
      env: { PATH: join(root, "bin"), LUX9_DENO: deno, LUX9_WASMTIME: "none", ...options.env },
    }).output();
    return { code, out: new TextDecoder().decode(stdout), err: new TextDecoder().decode(stderr) };
  };
  return {
    folder,
    root,
    startAt,
    [Symbol.asyncDispose]: () => Deno.remove(folder, { recursive: true }),
  };
}

Deno.test("the launcher knows the same wasmtime as the program", () => {
  const text = Deno.readTextFileSync(LAUNCHER);
  assert.ok(text.includes(`\nWASMTIME_VERSION=${WASMTIME_VERSION}\n`));
  assert.ok(text.includes(`\nWASMTIME_SHA256_${Deno.build.arch}=${WASMTIME_SHA256}\n`));
});

Deno.test("lux9 says so where the working directory was removed", async () => {
  const folder = await Deno.makeTempDir({ prefix: "lux9-launcher-" });
  const script = 'cd "$1" && rmdir "$1" && exec "$2" version';
  const { code, stderr } = await new Deno.Command("sh", { args: ["-c", script, "sh", folder, LAUNCHER] })
    .output();
  assert.equal(code, 1);
  assert.match(new TextDecoder().decode(stderr), /lux9: the working directory was removed.*cd\n$/);
});

Deno.test("lux9 looks for packages where they came from, whatever registry is set by now", async () => {
  await using here = await installed(`console.log(Deno.env.get("NPM_CONFIG_REGISTRY"))`);
  const { out } = await here.startAt(here.root, { env: { NPM_CONFIG_REGISTRY: "https://other.invalid/" } });
  assert.equal(out, "https://mirror.invalid/\n");
});

const OTHERS = "lux9 below node_modules writes to its folder as the owner only, and to the user's cache else";
Deno.test({
  name: OTHERS,
  // Everybody may write where root says so.
  ignore: !isRoot(),
  async fn() {
    await using here = await installed(`console.log(Deno.env.get("DENO_DIR"))`, { ownDeno: true });
    const root = join(here.folder, "node_modules/lux9");
    const home = join(here.folder, "home");
    await Deno.mkdir(join(here.folder, "node_modules"));
    await Deno.mkdir(home);
    await Deno.rename(here.root, root);
    await Deno.chmod(here.folder, 0o755);
    assert.equal((await here.startAt(root, {})).out, `${root}/.lux9/deno-dir\n`);

    const user = { uid: 65534, gid: 65534 };
    await Deno.chown(home, user.uid, user.gid);
    const cache = `${home}/.cache/lux9/deno-dir${root}`;
    const places: [Record<string, string>, string][] = [
      [{ HOME: home }, cache],
      [{ HOME: home, XDG_CACHE_HOME: "relative" }, cache],
      [{ HOME: home, XDG_CACHE_HOME: `${home}/c` }, `${home}/c/lux9/deno-dir${root}`],
      [{ HOME: here.folder }, `${root}/.lux9/deno-dir`],
      [{}, `${root}/.lux9/deno-dir`],
    ];
    for (const [env, expected] of places) {
      const { out, err } = await here.startAt(root, { env, cwd: home, ...user });
      assert.equal(out, `${expected}\n`, err);
    }
    assert.equal(await Deno.readLink(`${cache}/npm`), `${root}/.lux9/deno-dir/npm`);
  },
});

function isRoot(): boolean {
  if (Deno.uid() === 0) return true;
  console.log(`SKIP ${OTHERS}: becoming another user needs root`);
  return false;
}
