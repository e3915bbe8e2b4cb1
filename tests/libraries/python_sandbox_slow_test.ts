import assert from "node:assert/strict";
import { currentModule } from "../../cli/translators/modules/current_module.ts";
import { localEngine } from "../../cli/translators/modules/engine.ts";
import { isNotice } from "../../lib/text/notice.ts";
import { runLimits } from "../../translators/manifest/mod.ts";
import { mustRun } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { inFolder } from "../support/lux9_command.ts";
import { preparePython, pythonMissing } from "../translators/python_home.ts";
import { translate } from "./translate.ts";

/** Writes a wheel whose package needs its native module, and whose module `plain` has the given value. */
const MAKE_WHEEL = String.raw`import sys, zipfile
with zipfile.ZipFile("imaging-1-py3-none-any.whl", "w") as wheel:
    wheel.writestr("pictures/__init__.py", "from . import _core")
    wheel.writestr("pictures/_core.so", "")
    wheel.writestr("plain.py", "VALUE = " + sys.argv[1])
    wheel.writestr("imaging-1.dist-info/METADATA", "Metadata-Version: 2.1\nName: imaging\nVersion: 1\n")
    wheel.writestr("imaging-1.dist-info/WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true\n")
    wheel.writestr("imaging-1.dist-info/RECORD", "".join(name + ",,\n" for name in wheel.namelist()))`;

interopTest(
  "a Python translator gives python3's result, or says why not",
  await pythonMissing(),
  (t) =>
    inFolder(async (home) => {
      const script = `${home}/probes.py`;
      await Deno.copyFile(new URL("./probes.py", import.meta.url), script);
      await Deno.mkdir(`${home}/declared`);
      const files = { "declared/grüße.txt": "Köln", "settings.ini": "", "statistics.py": "OWN = 1" };
      for (const [name, text] of Object.entries(files)) await Deno.writeTextFile(`${home}/${name}`, text);
      await preparePython(home);
      await using engine = localEngine(home);
      let module = await currentModule(script, engine);
      const run = (code: string) => translate(engine, module, code);
      const resultOf = (code: string) => run(code).then(({ error, output }) => error ?? output);
      const python3 = (...args: string[]) =>
        mustRun("python3", args, { cwd: home, env: { TZ: "UTC", LC_ALL: "C.UTF-8" } });

      const declared =
        "[(path.name, path.read_text()) for path in pathlib.Path('declared').resolve().rglob('*')]";
      for (
        const code of [
          "list(temporary_files())",
          "database()",
          "archived()",
          "list(dates())",
          "statistics.OWN",
          declared,
        ]
      ) {
        await t.step(`${code} is as in python3`, async () => {
          const output = await python3(script, `ascii(${code})`);
          assert.deepEqual(await run(`ascii(${code})`), { output, notes: [], error: undefined });
        });
      }

      await t.step("a text from Windows is read in its own encoding, as a whole and by lines", async () => {
        const texts = {
          // Fewer words of Polish would leave the encoding in doubt.
          cp1250:
            "Łódź Wałęsa Gdańsk Michał Włodawa Białystok Wrocław Częstochowa Paweł Słupsk Toruń Elbląg Płock " +
            "Małgorzata Wałbrzych Włocławek Świętochłowice Łomża Chełm Suwałki Ostrołęka Stanisław Radosław Bolesław " +
            "Kołobrzeg Głogów Jarosław Dębica Elżbieta Grażyna Bożena Mikołaj Rafał Łukasz Wiśniewski Kozłowski",
          cp1251: "Съешь же ещё этих мягких французских булок",
          cp1252: "Größe: 5 € für Müller in Köln",
          cp932: "吾輩は猫である。名前はまだ無い。",
        };
        for (const [encoding, line] of Object.entries(texts)) {
          const text = `"head\\n" + "${line}\\r\\n" * ${Math.ceil(1_600_000 / line.length)}`;
          const file = `type(input)((${text}).encode("${encoding}"))`;
          const { output, error } = await run(
            `repr([${file}.text() == ${text}, list(${file}.lines()) == (${text}).splitlines()])`,
          );
          assert.equal(error ?? output, "[True, True]", encoding);
        }
        const log = await resultOf(`type(input)("Grüße, Köln ".encode() + b"\\xff").text()`);
        assert.match(log, /^Grüße, Köln /);
      });

      await t.step("further inputs are files and folders", async () => {
        const code =
          `repr([os.listdir(input.using('t')), input.using('t/p/b').text(), open(input.using('one')).read(),
        [(file.name, file.text()) for file in input.using('t').files()]])`;
        const env = Object.entries({
          LUX9_USING_FILES: '["t/a","t/p/b"]',
          LUX9_USING: '["one"]',
          LUX9_INPUTS: `0-1,1-2,2-3,3-${3 + code.length}`,
        });
        const { output, error } = await translate(engine, module, `ABC${code}`, { env });
        assert.equal(error ?? output, "[['a', 'p'], 'B', 'C', [('a', 'A'), ('p/b', 'B')]]");
      });

      await t.step("only /tmp can be written, up to the memory limit, and each run has its own", async () => {
        assert.match(await resultOf("open('declared/grüße.txt', 'w')"), /only below \/tmp/);
        assert.equal(await resultOf("str(pathlib.Path('/tmp/left').write_text('x'))"), "1");
        assert.equal(await resultOf("str(os.listdir('/tmp'))"), "[]");
        assert.match(await resultOf(`open('/script/..${script}')`), /FileNotFoundError/);
        const fill =
          "[os.pwrite(file.fileno(), b'x', n * 65536 - 1) for file in [open('/tmp/a', 'w')] for n in range(1, 1100)]";
        const limits = runLimits({ ...module.manifest.limits, memory: 64 * 1024 * 1024 });
        assert.match((await translate(engine, module, fill, { limits })).error!, /temporary folder is full/);
      });

      await t.step("the run's seed decides the random numbers", async () => {
        const code = "__import__('random').random()";
        assert.deepEqual(await run(code), await run(code));
        assert.notDeepEqual(
          await run(code),
          await translate(engine, module, code, { seed: new Uint8Array(32) }),
        );
      });

      await t.step("a long number keeps its digits, or its use fails", async () => {
        const parsed = (text: string) => `__import__('lux9_input').Input(b'${text}').json()`;
        const long = "12345678901234567.89";
        assert.equal(
          (await resultOf(parsed(`[${long}, 1800000000000000001, 1e400, 1.10, 0.10000000000000001]`)))
            .replace(/\s/g, ""),
          `[${long},1800000000000000001,1E+400,1.1,0.1]`,
        );
        assert.match(await resultOf(`${parsed(long)} + 0.5`), /TypeError/);
        assert.match(await resultOf(`${parsed(long)} == ${long}`), /too short for its digits/);
      });

      await t.step("a returned buffer gives its contents", async () => {
        for (
          const file of [
            "io.StringIO(), 'tea'",
            "io.BytesIO(), b'tea'",
            "tempfile.NamedTemporaryFile('w+'), 'tea'",
          ]
        ) {
          assert.equal(await resultOf(`written(${file})`), "tea");
        }
        assert.match(
          await resultOf("{'day': datetime.date.min}"),
          /probes\.py:\d+: .* datetime\.date\(1, 1, 1\)/,
        );
        assert.equal(await resultOf(String.raw`'|'.join(type(input)(b'a\rb\r').lines())`), "a|b");
      });

      const notes: [code: string, text: RegExp, passesStrict: boolean][] = [
        ["settings()", /"settings.ini", which was not packed/, false],
        ["os.path.exists('other')", /"other", which is not in its sandbox/, true],
        ["glob.glob('*.ini')", /listed its own folder/, true],
        ["locale.setlocale(locale.LC_ALL, 'en_US.UTF-8')", /acts as C/, true],
        ["locale.setlocale(locale.LC_ALL, 'de_DE.UTF-8')", /only the locale C/, false],
      ];
      for (const [code, text, passesStrict] of notes) {
        await t.step(`${code} gives a note`, async () => {
          const [note] = (await run(code)).notes;
          assert.match(note, text);
          assert.equal(isNotice(note), passesStrict);
        });
      }

      await t.step("a document that is tried as a file name gives no note", async () => {
        assert.deepEqual((await run("str(os.path.exists('<rss><title>News</title></rss>'))")).notes, []);
      });

      await t.step("a changed wheel is installed again, and its native code is named", async () => {
        await Deno.writeTextFile(`${home}/requirements.txt`, "-r more.txt");
        await Deno.writeTextFile(`${home}/more.txt`, "./imaging-1-py3-none-any.whl");
        for (const value of ["1", "2"]) {
          await python3("-c", MAKE_WHEEL, value);
          module = await currentModule(script, engine);
          assert.equal(await resultOf("str(__import__('plain').VALUE)"), value);
        }
        assert.match(await resultOf("__import__('pictures')"), /package imaging has native code/);
      });
    }),
);
