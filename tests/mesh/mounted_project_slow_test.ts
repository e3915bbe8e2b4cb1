/** A day's work in a mount of another node's folder: watchers, groups, build folders and outputs. */
import assert from "node:assert/strict";
import { rigMissing, sh, startLux9 } from "../interop/fuse/rig.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { until } from "../support/slowness.ts";
import { Lab } from "./lab.ts";
import { networkMissing } from "./network.ts";

const WAIT_MS = 60_000;
const INOTIFY = new URL("../interop/fuse/inotify.py", import.meta.url).pathname;
const WATCH = new URL("../interop/fuse/watch.py", import.meta.url).pathname;

/** Collects the lines of watch.py. */
class Watcher implements AsyncDisposable {
  #text = "";
  readonly #child: Deno.ChildProcess;
  readonly #reading: Promise<void>;

  constructor(path: string) {
    this.#child = new Deno.Command("python3", { args: [WATCH, path], stdout: "piped" }).spawn();
    this.#reading = this.#child.stdout.pipeThrough(new TextDecoderStream())
      .pipeTo(new WritableStream({ write: (text) => void (this.#text += text) }));
  }

  get heard(): string[] {
    return this.#text.split("\n");
  }

  /** Resolves when the watch is in force. `served` is the same folder on the other node's disk. */
  async begin(served: string): Promise<void> {
    await this.hears("watching");
    for (const name of ["first", "second"]) {
      await Deno.writeTextFile(`${served}/${name}`, "");
      await this.hears(`modify ${name}`);
    }
  }

  async hears(line: string): Promise<void> {
    await until(() => `${line} after ${this.heard}`, () => this.heard.includes(line), WAIT_MS);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.kill();
    await Promise.all([this.#child.status, this.#reading]);
  }
}

interopTest(
  "a mount of NODE:PATH behaves like a disk",
  rigMissing("python3") ?? await networkMissing({}),
  async (t) => {
    await using stack = new AsyncDisposableStack();
    const top = stack.adopt(await Deno.makeTempDir(), (path) => Deno.remove(path, { recursive: true }));
    const served = `${top}/served`;
    const far = `${top}/far`;
    await sh('mkdir -p "$1"/served/plain "$1"/served/stale "$1"/served/away "$1"/build/target', top);
    for (const name of ["plain", "stale"]) await Deno.writeTextFile(`${served}/${name}/old`, "");
    const lab = stack.use(await Lab.start(["alpha", "beta"]));
    const [alpha, beta] = lab.nodes;
    await alpha.run("mesh", "init", "lab", "--name", "alpha");
    await beta.run("join", (await alpha.run("invite")).trim(), "--name", "beta");
    await lab.allMeet(WAIT_MS);
    await alpha.run("serve", served, "/project", "--allow", "beta", "--write");
    const mount = async (...words: string[]) =>
      stack.use(await startLux9(["mount", "-f", "--home", beta.home, ...words], "is mounted"));
    await mount("alpha:/project", far);

    await t.step("watchers hear of the other node's changes", async () => {
      await sh('exec python3 "$@"', INOTIFY, `${far}/plain`, `${served}/plain`);
      await Deno.mkdir(`${top}/tree`);
      await mount("--allow-stale", `${top}/tree`);
      await sh(
        'exec python3 "$@"',
        INOTIFY,
        `${top}/tree/n/alpha/project/stale`,
        `${served}/stale`,
        "--allow-stale",
      );
    });

    await t.step("watchers hear of what they missed, and of a file's replacement", async () => {
      await sh('cd "$1" && touch changed removed saved', `${served}/away`);
      const heard = new Set<string>();
      const watch = (path: string, prefix: string) => {
        const watcher = Deno.watchFs(path, { recursive: false });
        (async () => {
          for await (const { kind, paths } of watcher) {
            heard.add(`${prefix}${kind} ${paths[0].split("/").at(-1)}`);
          }
        })();
        return watcher;
      };
      const hears = (...lines: string[]) =>
        until(lines.join(), () => lines.every((one) => heard.has(one)), WAIT_MS);
      using _folder = watch(`${far}/away`, "");
      // The second event comes after those for the files that are just older than the watch.
      for (const name of ["first", "second"]) {
        await Deno.writeTextFile(`${served}/away/${name}`, "");
        await until("the watch is in force", () => [...heard].some((line) => line.endsWith(name)), WAIT_MS);
      }
      await alpha.stop();
      heard.clear();
      await sh('cd "$1" && echo 1 >>changed && rm removed && touch made', `${served}/away`);
      await alpha.start();
      await hears("modify changed", "remove removed", "create made");
      assert.deepEqual([...heard].filter((line) => /(modify|create) saved/.test(line)), []);

      await Deno.stat(`${far}/away/saved`);
      using _file = watch(`${far}/away/saved`, "file ");
      await sh('cd "$1" && echo 1 >draft && mv draft saved', `${served}/away`);
      await hears("file remove saved");
    });

    await t.step("a new watcher does not hear of what this mount changed before it began", async () => {
      await sh('mkdir "$1"/loop && touch "$1"/loop/stale', served);
      await sh('cd "$1"/loop && ls && rm stale && echo 1 >output && touch draft && mv draft renamed', far);
      using watcher = Deno.watchFs(`${far}/loop`, { recursive: false });
      const events = watcher[Symbol.asyncIterator]();
      const heard = new Set<string>();
      for (const name of ["first", "second"]) {
        await Deno.writeTextFile(`${served}/loop/${name}`, "");
        while (!heard.has(name)) heard.add((await events.next()).value.paths[0].split("/").at(-1));
      }
      assert.deepEqual(["stale", "output", "renamed"].filter((name) => heard.has(name)), []);
    });

    await t.step("watchers hear that their folder was removed or rebuilt", async () => {
      const changes = ["rm -r dist", "rm -r dist && mkdir dist", "rm -r ../nested", "rm dist/*"];
      await Promise.all(["removed", "rebuilt", "nested", "emptied"].map(async (name, at) => {
        await sh('mkdir -p "$1"/dist && touch "$1"/dist/app', `${served}/${name}`);
        await using watcher = new Watcher(`${far}/${name}/dist`);
        await watcher.begin(`${served}/${name}/dist`);
        await sh(`cd "$1" && ${changes[at]}`, `${served}/${name}`);
        await watcher.hears("remove app");
        if (name === "emptied") await Deno.remove(`${served}/${name}/dist`);
        await watcher.hears("gone .");
      }));
      await Deno.writeTextFile(`${far}/rebuilt/dist/app`, "new");
      assert.equal(await Deno.readTextFile(`${served}/rebuilt/dist/app`), "new");
    });

    await t.step("the last event for a file that a rebuilt folder has again is no removal", async () => {
      await sh('mkdir -p "$1"/again/dist && touch "$1"/again/dist/app', served);
      await using watcher = new Watcher(`${far}/again/dist`);
      await watcher.begin(`${served}/again/dist`);
      await sh('cd "$1"/again && mkdir new && touch new/app && mv dist ../../old && mv new dist', served);
      await watcher.hears("gone .");
      const last = (name: string) => watcher.heard.findLast((line) => line.endsWith(name));
      assert.deepEqual([last("app"), last("first")], ["create app", "remove first"]);
    });

    await t.step("a watched folder that is moved is not reported as removed", async () => {
      await sh('mkdir -p "$1"/moved/dist && touch "$1"/moved/dist/app', served);
      await using watcher = new Watcher(`${far}/moved/dist`);
      await watcher.begin(`${served}/moved/dist`);
      await sh('cd "$1"/moved && mv dist old && mkdir dist && touch old/later', served);
      await watcher.hears("create later");
      assert.deepEqual(watcher.heard.filter((line) => /^(remove|gone)/.test(line)), []);
    });

    await t.step({
      name: "groups stay",
      ignore: Deno.uid() !== 0,
      async fn() {
        await sh('cd "$1" && echo 80 >app.conf && chgrp 1 app.conf', served);
        await sh('cd "$1" && sed -i s/80/81/ app.conf', far);
        assert.equal((await Deno.stat(`${served}/app.conf`)).gid, 1);
        for (const gid of [4711, 0]) {
          await Deno.chown(`${far}/app.conf`, null, gid);
          for (const folder of [served, far]) assert.equal((await Deno.stat(`${folder}/app.conf`)).gid, gid);
        }
      },
    });

    await t.step("a bind keeps a build folder on this disk, and the folder can be removed", async () => {
      await beta.run("serve", `${top}/build`, "/build");
      await beta.run("bind", "/build/target", "/n/alpha/project/target");
      await sh('cd "$1" && mkdir target/debug && ls | grep -qx target', far);
      assert.ok((await Deno.stat(`${top}/build/target/debug`)).isDirectory);
      await Deno.symlink(Deno.execPath(), `${far}/target/python`);
      assert.equal(await Deno.readLink(`${far}/target/python`), Deno.execPath());
      await assert.rejects(Deno.remove(`${far}/target`), /not empty/);
      await sh('cd "$1" && rm -r target && test ! -e target/debug && touch target/again', far);
      await Deno.stat(`${top}/build/target/again`);
      await assert.rejects(Deno.stat(`${served}/target`), Deno.errors.NotFound);
    });

    await t.step("a new watcher does not hear that a bound folder was removed", async () => {
      await sh('mkdir "$1"/served/binds "$1"/build/modules', top);
      await beta.run("bind", "/build/modules", "/n/alpha/project/binds/modules");
      await sh('ls -l "$1"/binds', far);
      await using watcher = new Watcher(`${far}/binds`);
      await watcher.begin(`${served}/binds`);
      assert.deepEqual(watcher.heard.filter((line) => line.endsWith("modules")), []);
    });

    await t.step("an output that only the other node can compute names the remedy", async () => {
      await Deno.writeTextFile(`${served}/theirs.json.fn`, "from: away/made\npipe: theirs\n");
      await Deno.writeTextFile(`${served}/hidden.json.fn`, "from: /private/t.csv\npipe: csv2json\n");
      await assert.rejects(Deno.readFile(`${far}/theirs.json`), Deno.errors.PermissionDenied);
      const said = async (name: string) => (await beta.try("cat", `/n/alpha/project/${name}`)).err;
      assert.match(await said("theirs.json"), /run on alpha: lux9 mesh allow beta \/project --compute/);
      assert.match(await said("hidden.json"), /run on alpha: lux9 mesh allow beta \/private/);
      assert.match(await alpha.run("serve", served, "/project", "--allow", "beta", "--compute"), /compute/);
    });
  },
);
