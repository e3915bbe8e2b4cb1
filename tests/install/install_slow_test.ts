/**
 * What `npm install -g` gives, by both ways of the manual: the checkout is gone, the network is away, and everybody but
 * who installed it is an ordinary user with an empty HOME. It takes what it installs from the registries, so `.ci/run` runs it
 * and `./lux9 test` only when asked for it by its path.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { VERSION } from "../../cli/version.ts";
import { ROOT } from "../docs/page.ts";
import { checkReadme } from "../docs/readme.ts";
import { NOBODY } from "../support/privileges.ts";
import { skipUnless } from "../support/skip.ts";

/** Nothing answers there: whoever asks a registry fails. */
const NO_NETWORK = {
  NPM_CONFIG_REGISTRY: "http://127.0.0.1:9/",
  PIP_INDEX_URL: "http://127.0.0.1:9/",
  PIP_NO_INDEX: "1",
  PIP_FIND_LINKS: "",
};
const VERSION_LINE = new RegExp(`^lux9 +${RegExp.escape(VERSION)}\n`);
const SYSTEM_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
/** The prefix of the installation from a clone. */
const CLONED = "installer/.local";
const isRoot = Deno.uid() === 0;
/** Whoever uses what root installed; else who installed it. */
const user = isRoot ? { uid: NOBODY, gid: NOBODY } : {};

Deno.test("lux9 as npm installs it", async (t) => {
  const name = "lux9 as npm installs it";
  if (!skipUnless(name, { isThere: () => hasAll("npm", "git"), reason: "npm or git is missing" })) return;
  const folder = await Deno.makeTempDir({ prefix: "lux9-install-" });
  await Deno.chmod(folder, 0o755);
  const path = (name: string) => join(folder, name);
  try {
    const checkout = await copyOfCheckout(path("checkout"));
    // npm's own settings and mirrors stay, as in the environment of who installs.
    const installed = { HOME: await newFolder(path("installer")), npm_config_update_notifier: "false" };
    const npm = (...args: string[]) => run(["npm", ...args], { cwd: folder, env: installed });

    await run([join(ROOT, "lux9"), "task", "package", folder], { env: installed });
    await npm("install", "-g", "--prefix", path("packed"), path(`lux9-${VERSION}.tgz`));
    // The README's own line, which has to stay within the user's folder.
    const [line] = /^npm install .*/m.exec(await Deno.readTextFile(join(ROOT, "README.md")))!;
    assert.match(line, / --prefix ~\/\.local /);
    // This is the default of npm 12, which npm 11 also understands.
    await run(["sh", "-c", line], { cwd: checkout, env: { ...installed, npm_config_allow_git: "none" } });
    await Deno.remove(checkout, { recursive: true });

    const home = await newFolder(path("home"), user);
    const env = (prefix: string) => ({
      HOME: home,
      PATH: `${path(prefix)}/bin:${SYSTEM_PATH}`,
      ...NO_NETWORK,
    });

    await t.step(
      "from a package, the README's sessions",
      (t) => checkReadme(t, { cwd: home, env: { ...env("packed"), XDG_DATA_HOME: "" }, uid: user.uid }),
    );

    await t.step(
      "from a package, the program is bundled, and all modules of its main isolate load",
      async () => {
        const options = { cwd: home, env: env("packed"), ...user };
        assert.match(await run(["sh", "-c", "lux9 doctor || true"], options), /, bundled/);
        const cwd = path("packed/lib/node_modules/lux9/dist/cli");
        const chunks = [...Deno.readDirSync(cwd)].filter(({ name }) => /^\w{8}\.js$/.test(name));
        assert.ok(chunks.length > 0);
        const imports = chunks.map(({ name }) => `import "./${name}";`);
        await run([Deno.execPath(), "eval", imports.join("")], { cwd });
      },
    );

    await t.step("from a package, a server runs and is swapped", async () => {
      const script =
        `trap 'lux9 down' EXIT; lux9 up --detach; lux9 server new hello; lux9 server add hello hello/main.ts
        sed -i s/Hello/Welcome/ hello/main.ts; lux9 server swap hello; lux9 cat /srv/hello/greeting`;
      const said = await run(["sh", "-ec", script], {
        cwd: home,
        env: { ...env("packed"), XDG_DATA_HOME: "" },
        ...user,
      });
      assert.match(said, /Welcome, world!/);
    });

    await t.step("from a package, without HOME and with one that may not be written", async () => {
      const { PATH } = env("packed");
      const places: Record<string, string>[] = [
        {},
        { HOME: "/proc" },
        { HOME: home, XDG_CACHE_HOME: "relative" },
      ];
      for (const place of places) {
        const env = { PATH, ...place };
        const said = await run(["lux9", "version"], { cwd: home, env, clearEnv: true, ...user });
        assert.match(said, VERSION_LINE);
      }
      assert.deepEqual([...Deno.readDirSync(home)].filter(({ name }) => name === "relative"), []);
    });

    await t.step("from a package, a new translator has all its files", async () => {
      await run(["lux9", "translator", "new", "mine", "--lang", "c"], {
        cwd: home,
        env: env("packed"),
        ...user,
      });
      const made = [...Deno.readDirSync(join(home, "mine"))].map(({ name }) => name).sort();
      assert.deepEqual(made, [".gitignore", "build.json", "cases.yaml", "main.c", "manifest.yaml"]);
    });

    await t.step("from a package, a translator in TypeScript needs only the registry", async () => {
      const script =
        "lux9 translator new typed --lang ts && lux9 translator build typed && lux9 translator test typed";
      const { HOME, PATH } = env("packed");
      assert.match(
        await run(["sh", "-c", script], { cwd: home, env: { HOME, PATH }, ...user }),
        /5 passed, 0 failed/,
      );
    });

    await t.step("from a package, a new server's types and test pass", async () => {
      const script = "lux9 server new tested && lux9 server test tested";
      assert.match(
        await run(["sh", "-c", script], { cwd: home, env: env("packed"), ...user }),
        /ok \| 1 passed/,
      );
    });

    await t.step("in a project, npx finds it", async () => {
      const project = await newFolder(path("project"));
      await npm("install", "--prefix", project, path(`lux9-${VERSION}.tgz`));
      assert.match(await run(["npx", "lux9", "version"], { cwd: project, env: installed }), VERSION_LINE);
    });

    await t.step("from a clone, after the owner's first start nobody needs the network", async () => {
      const { PATH } = env(CLONED);
      await run(["lux9", "version"], {
        cwd: folder,
        env: { ...installed, PATH: `${PATH}:${Deno.env.get("PATH")}` },
      });
      const said = await run(["lux9", "version"], { cwd: home, env: env(CLONED), ...user });
      assert.match(said, VERSION_LINE);
      await run(["lux9", "version"], { cwd: home, env: env("packed"), ...user });
    });

    await t.step("the tests and tasks say that they need a checkout", async () => {
      for (const word of ["test", "task"]) {
        const said = run(["lux9", word], { cwd: home, env: env("packed"), ...user });
        await assert.rejects(said, new RegExp(`lux9: ${word} needs a checkout`));
      }
    });

    await t.step("lux9 uninstall and npm uninstall take all of it away", async () => {
      const uninstall = [path("packed/bin/lux9"), "uninstall", "--yes", "--home", path("no-home")];
      assert.match(await run(uninstall, { cwd: folder, env: installed }), /^Removed:.*It leaves:/s);
      await npm("uninstall", "-g", "--prefix", path(CLONED), "lux9");
      for (const prefix of ["packed", CLONED]) {
        const left = await run(["find", path(prefix), "-name", "*lux9*"], { cwd: folder });
        assert.equal(left, "");
      }
    });
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

/** A repository with the files as they are here. */
async function copyOfCheckout(copy: string): Promise<string> {
  await Deno.mkdir(copy);
  const script = `
    git ls-files -z --cached --others --exclude-standard | xargs -0 cp --parents -t "$1"
    cd "$1" && git init --quiet && git add . &&
      git -c user.name=lux9 -c user.email=lux9@localhost commit --quiet --message=copy`;
  await run(["sh", "-ec", script, "sh", copy], { cwd: ROOT });
  return copy;
}

async function newFolder(path: string, owner: { uid?: number; gid?: number } = {}): Promise<string> {
  await Deno.mkdir(path);
  await Deno.chown(path, owner.uid ?? null, owner.gid ?? null);
  return path;
}

/** What it prints; an error with all that it said where it fails. */
async function run([program, ...args]: readonly string[], options: Deno.CommandOptions): Promise<string> {
  // By the shell, so that the program is looked for on the PATH that it gets.
  const command = new Deno.Command("sh", {
    ...options,
    args: ["-c", 'exec "$@"', "sh", program, ...args],
    stdin: "null",
  });
  const { success, stdout, stderr } = await command.output();
  const text = new TextDecoder();
  if (!success) {
    throw new Error(`${program} ${args.join(" ")}: ${text.decode(stdout)}${text.decode(stderr)}`);
  }
  return text.decode(stdout);
}

function hasAll(...programs: string[]): boolean {
  return programs.every((program) =>
    new Deno.Command("sh", { args: ["-c", `command -v ${program}`], stdout: "null" }).outputSync().success
  );
}
