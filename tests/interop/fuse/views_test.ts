/** Views that write back, saved through a mount by vim, by a shell, and with the system calls of VS Code. */
import assert from "node:assert/strict";
import { readFile, stat } from "node:fs/promises";
import { interopTest } from "../interop_test_case.ts";
import { mountFuse, ninepfuseMissing } from "../ninepfuse.ts";
import { KINDS, Rig, rigMissing, sh } from "./rig.ts";
import { IS_SHORT } from "../../support/form.ts";

/**
 * As `DiskFileSystemProvider` of VS Code: it only logs an error of fdatasync, and reports one of close. In Python, since
 * Deno drops the errors of close.
 */
const SAVE_AS_VS_CODE = `
import contextlib, os, sys
fd = os.open(sys.argv[1], os.O_WRONLY | os.O_CREAT | os.O_TRUNC)
os.write(fd, sys.argv[2].encode())
with contextlib.suppress(OSError): os.fdatasync(fd)
os.close(fd)`;

function saveAsVsCode(path: string, text: string): Promise<string> {
  return sh('python3 -c "$1" "$2" "$3"', SAVE_AS_VS_CODE, path, text);
}

interopTest("fuse: views that write back", rigMissing("vim", "gzip", "python3"), async (t) => {
  await using rig = await Rig.start();
  await using mount = await rig.mount();
  const run = (script: string) => sh(`cd "$1"; export HOME="$2"; ${script}`, mount.directory, rig.folder);
  const vim = (path: string, command: string) =>
    `vim -N -u NONE -i NONE -es -c '${command}' -c w -c q ${path}`;

  for (const kind of KINDS) {
    await t.step(`vim saves twice, with a backup and a swap file (${kind})`, async () => {
      await run(`printf '# top\\nport: 80 # http\\nname: a\\n' >${kind}/c.yaml`);
      await run(vim(`x/yaml2json/${kind}/c.yaml`, 'set backupskip= | %s/80/8080/ | w | %s/"a"/"b"/'));
      assert.equal(
        await run(`cat ${kind}/c.yaml; ls -A ${kind}`),
        "# top\nport: 8080 # http\nname: b\nc.yaml",
      );
    });
  }

  await t.step("vim fails on a refused save, and why names the kept text", async () => {
    await assert.rejects(run(vim("x/yaml2json/volume/c.yaml", "set backupskip= | %s/8080/80 80/")));
    assert.match(await run("cat volume/c.yaml"), /port: 8080 # http/);
    const why = await rig.lux9("why", "/volume/c.yaml");
    assert.match(why, /line 2, column 14/);
    assert.match(await run(`cat .${/\/x\/@refused\/\S+/.exec(why)![0]}`), /"port": 80 80/);
  });

  if (IS_SHORT) return;

  await t.step(
    "VS Code's save works, its refusal shows, and a change of the source shows in mtime",
    async () => {
      const path = `${mount.directory}/x/yaml2json/host/c.yaml`;
      const before = await stat(path, { bigint: true });
      await saveAsVsCode(path, (await readFile(path, "utf8")).replace("8080", "9090"));
      assert.match(await run("cat host/c.yaml"), /port: 9090 # http/);
      for (const text of ["{", ""]) await assert.rejects(saveAsVsCode(path, text), /line 6/);
      const [view, source] = await Promise.all(
        [path, `${rig.hostFolder}/c.yaml`].map((one) => stat(one, { bigint: true })),
      );
      assert.deepEqual([view.ino, view.mtimeMs], [before.ino, source.mtimeMs]);
    },
  );

  for (const way of ["the own mount", "9pfuse"]) {
    await t.step({
      name: `a rename saves, through ${way}`,
      ignore: way === "9pfuse" && ninepfuseMissing() !== undefined,
      async fn() {
        await using other = way === "9pfuse" ? await mountFuse(rig.address) : undefined;
        const inside = (script: string) => sh(`set -e; cd "$1/x"; ${script}`, (other ?? mount).directory);
        const source = async () => (await rig.lux9("cat", "/volume/r.yaml")).trim();
        await run(`echo 'port: 80 # http' >volume/r.yaml`);
        const view = "yaml2json/volume/r.yaml";
        assert.match(
          await inside(`sed -i s/80/81/ ${view}; sed -i s/81/8282/ ${view}; cat ${view}`),
          /8282\n}/,
        );
        await inside(`sed s/8282/83/ ${view} >${view}.1; mv ${view}.1 ${view}`);
        await inside("sed -i s/83/84/ yaml2json,json/volume/r.yaml/port");
        await assert.rejects(inside(`sed -i 's/84/8 5/' ${view}`), /cannot rename/);
        await assert.rejects(inside("echo 1 >yaml2json/volume/typo.yaml"));
        assert.equal(await source(), "port: 84 # http");
        await inside(`sed -i s/84/85/ ${view}; echo '{"port": 86}' | dd of=${view} conv=fsync status=none`);
        assert.equal(await source(), "port: 86 # http");
      },
    });
  }

  await t.step("the copy of an archive's members can be written", async () => {
    await run(
      `mkdir -p "$2/site"; echo a >"$2/site/a"; python3 -m zipfile -c volume/site.zip "$2/site"; mkdir "$2/out"`,
    );
    for (let i = 0; i < 2; i++) {
      await rig.lux9("get", "-r", "/x/zip/volume/site.zip", `${rig.folder}/out`);
      assert.equal(await run('find "$2/out" ! -perm -200'), "");
    }
  });

  await t.step("a shell appends, and writes values from inside a view", async () => {
    const append = "echo a | gzip >volume/log.gz; echo b >>x/gunzip/volume/log.gz; gzip -dc volume/log.gz";
    assert.equal(await run(append), "a\nb");
    await run(`echo '{"s": {"a": 1, "b": "x"}}' >volume/c.json`);
    const script = `cd x/json/volume/c.json/s; echo 22 >a; echo yy >b; cat a b "$1/volume/c.json"`;
    assert.equal(await run(script), '22\nyy\n{"s": {"a": 22, "b": "yy"}}');
  });
});
