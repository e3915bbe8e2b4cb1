import assert from "node:assert/strict";
import { currentModule } from "../../../cli/translators/modules/current_module.ts";
import { localEngine } from "../../../cli/translators/modules/engine.ts";
import { tryLoading } from "../../../cli/translators/modules/try_loading.ts";
import { runLimits } from "../../../translators/manifest/mod.ts";
import { trialRun } from "../../../translators/sdk/mod.ts";
import { interopTest } from "../../interop/interop_test_case.ts";
import { preparePython, pythonMissing } from "../../translators/python_home.ts";
import { checkPage, ROOT } from "../page.ts";

const page = "docs/how-to/python.md";

interopTest(
  `${page}: its commands print what it shows, and its limits hold`,
  await pythonMissing(),
  async (t) => {
    const folder = await Deno.makeTempDir({ prefix: "lux9-docs-" });
    await using cleanup = new AsyncDisposableStack();
    cleanup.defer(() => Deno.remove(folder, { recursive: true }));
    const home = `${folder}/lux9`;
    await Deno.mkdir(home, { mode: 0o700 });
    await preparePython(home);
    await Deno.mkdir(`${folder}/work`);
    const env = { XDG_DATA_HOME: folder, PATH: `${ROOT}:${Deno.env.get("PATH")}` };
    await checkPage(t, { page, cwd: `${folder}/work`, env, needs: [] });

    await using engine = localEngine(home);
    async function build(source: string) {
      await Deno.writeTextFile(`${folder}/one.py`, source);
      return await currentModule(`${folder}/one.py`, engine);
    }
    /** The output, or the error. */
    async function resultOf(imports: string, expression: string, date?: number): Promise<string> {
      const { bytes, hash, manifest } = await build(
        `import ${imports}\ndef translate(input): return ${expression}`,
      );
      const { failure, stdout } = await trialRun(engine, {
        module: { bytes, hash },
        limits: runLimits(manifest.limits),
        date,
      });
      return failure?.error.message ?? new TextDecoder().decode(stdout);
    }

    await t.step("without a date, clock and randomness repeat", async () => {
      const draw = () =>
        resultOf("datetime, random, uuid", "f'{datetime.date.today()} {random.random()} {uuid.uuid4()}'");
      const first = await draw();
      assert.match(first, /^2000-01-01 0\./);
      assert.equal(await draw(), first);
    });

    await t.step("with a date, only secure random bytes differ", async () => {
      // A script that reads the date while it loads runs in one instance, and any other in two.
      for (const early of ["", "; datetime.date.today()"]) {
        const draw = async () =>
          (await resultOf(
            `datetime, random, secrets, tempfile${early}`,
            "f'{datetime.date.today()},{random.random()},{tempfile.mktemp()} {secrets.token_hex()}'",
            Date.UTC(2031, 4, 6),
          )).split(" ");
        const first = await draw();
        const second = await draw();
        assert.match(first[0], /^2031-05-06,0\./);
        assert.equal(first[0], second[0]);
        assert.notEqual(first[1], second[1]);
      }
    });

    await t.step("modules beside the script and rare ones of the library can be imported", async () => {
      await Deno.writeTextFile(
        `${folder}/helper.py`,
        "import colorsys\nRED = colorsys.hsv_to_rgb(0, 1, 1)[0]",
      );
      assert.equal(await resultOf("helper", "str(helper.RED)"), "1");
      assert.equal(
        await resultOf(
          "sqlite3, zoneinfo",
          "str(sqlite3.connect(':memory:').execute('select 2').fetchone())",
        ),
        "(2,)",
      );
    });

    await t.step("the csv module keeps a quoted line break from lines()", async () => {
      const lines = String.raw`type(input)(b'a\n"x\ny"\n').lines()`;
      assert.equal(await resultOf("csv", `next(csv.DictReader(${lines}))['a']`), "x\ny");
      const filtered = `x for x in ${lines} if not x.startswith('#')`;
      assert.equal(await resultOf("csv", `list(csv.reader(${filtered}))[1][0]`), "x\ny");
      assert.equal(await resultOf("csv", `'|'.join(${lines})`), 'a|"x|y"');
    });

    await t.step("there are no files, no sockets, and no memory beyond the limit", async () => {
      assert.match(
        await resultOf("os", `os.open("${folder}/one.py", os.O_RDONLY)`),
        /one\.py:2: FileNotFoundError/,
      );
      assert.match(await resultOf("socket", "socket.socket()"), /PermissionError/);
      assert.match(await resultOf("os", "bytes(300 << 20)"), /ran out of memory/);
    });

    await t.step("a script that cannot be loaded is refused", async () => {
      for (const source of ["def translate(input:", "import absent\ntranslate = str", "x = 1"]) {
        await assert.rejects(tryLoading(await build(source), engine), /fails while it is loaded/);
      }
    });
  },
);
