/** The globals of the module js, against Node's. */
import assert from "node:assert/strict";
import { galleryFolder } from "../../translators/gallery/mod.ts";
import { runOnV8 } from "../../translators/gallery/testing/v8_wasi_fixture.ts";
import { run, which } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";

const MODULE = Deno.readFileSync(`${galleryFolder("js")}/module.wasm`);
const HELPERS = `let seed = 1;
  const pick = (all) => all[(seed = seed * 48271 % 2147483647) % all.length];
  const times = (length, make) => Array.from({ length }, make);
  const word = (pieces, most) => times(pick(times(most, (_, i) => i + 1)), () => pick(pieces)).join("");
  const tried = (act) => { try { return act(); } catch (error) { return error.name; } };
  const through = (parts, ...streams) => new Response(streams.reduce((all, one) => all.pipeThrough(one), ReadableStream.from(parts)));`;

/** Each is the body of a function that returns a list. */
const SAME: Readonly<Record<string, string>> = {
  "URL":
    `return ["HTTP://Bücher.Example:80/a/../b c?q=é#x y", "//0x7f.1/", "http://[::ffff:1.2.3.4]", "http://", "http://a b",
    "mailto:a@b", "?x", "http://A_b.example", "http://xn--a.example"].map((text) => tried(() => new URL(text, "https://u:p@h/d/e")))
    .concat(String(new URLSearchParams({ a: "é +" })), [...new URL("a:?b=%ff&c=+").searchParams], URL.canParse("x"))`,
  "Blob, File and FormData":
    `const file = new File(["é", Uint8Array.of(65), new Blob([1])], "f", { type: "A/b", lastModified: 5 });
    const form = new FormData(); form.append("a", 1); form.append("b", file, "g"); form.append("a", 2); form.set("a", 3);
    return [file.size, file.type, file.lastModified, await file.slice(-2).text(), String(file), [...form.keys()], form.get("b").name]`,
  "Headers, Request and Response":
    `const response = Response.json([1], { status: 404, headers: [["B", " 1"], ["b", "2"]] });
    const request = new Request("http://a", { method: "post", body: new URLSearchParams("a=1") });
    return [[...response.headers], response.ok, await response.clone().json(), response.bodyUsed, await response.text(), response.bodyUsed,
      request.url, request.method, [...await request.clone().formData()], tried(() => new Headers({ "a b": 1 }))]`,
  "streams": `const all = [];
    for (const format of ["gzip", "deflate", "deflate-raw"]) {
      const bytes = new Uint8Array(await through(["abab".repeat(99), "\\ud83d", "\\ude00"], new TextEncoderStream(), new CompressionStream(format)).arrayBuffer());
      const read = (parts) => through(parts, new DecompressionStream(format), new TextDecoderStream(), new TextEncoderStream()).text().catch(() => "refused");
      all.push(await read([...bytes].map((byte) => Uint8Array.of(byte))), await read([bytes.slice(0, -3)]));
      if (format === "gzip") all.push(await read([bytes, bytes]), await read([Uint8Array.of(...bytes, ...bytes)]));
    }
    return all`,
  "digests":
    `return await Promise.all(["SHA-1", "sha-256", { name: "SHA-384" }, "SHA-512", "MD5"].map((name) =>
    crypto.subtle.digest(name, Uint8Array.of(1, 2).subarray(1)).then((sum) => new Uint8Array(sum).join(), (error) => error.name)))`,
  "events":
    `const all = [], target = new EventTarget(), controller = new AbortController(), signal = AbortSignal.any([controller.signal]);
    target.addEventListener("a", (event) => { all.push(event.detail); event.preventDefault(); }, { once: true });
    target.addEventListener("a", () => all.push("until"), { signal });
    for (const detail of [1, 2, 3]) { all.push(target.dispatchEvent(new CustomEvent("a", { detail, cancelable: true }))); if (detail === 2) controller.abort(); }
    return [...all, tried(() => signal.throwIfAborted())]`,
  "structuredClone": `const buffer = new ArrayBuffer(8);
    const [a, b, error, box] = structuredClone([new Uint16Array(buffer, 2, 1), new DataView(buffer), new RangeError("x", { cause: 1 }), Object(5)], { transfer: [buffer] });
    return [buffer.byteLength, a.byteOffset, a.buffer === b.buffer, error instanceof RangeError, error.cause, box + 1, tried(() => structuredClone(new WeakMap()))]`,
  "timers move the clock":
    `const [date, now] = [Date.now(), performance.now()]; await new Promise((resolve) => setTimeout(resolve, 20));
    return [new Date() - date > 10, performance.now() - now > 10, await new Promise((resolve) => setImmediate(resolve, 1))]`,
  "the last match": `/(b)(x)?(c)/g.test("aébcd"); /z/.test("a");
    return [RegExp.$1, RegExp.$2, RegExp.lastParen, RegExp.leftContext, RegExp["$'"], "a1b2".replace(/(\\d)/g, ""), RegExp.$1]`,
  "patterns with ^":
    `return times(3000, () => [word(["^", "^", "a", "b", "|", "|^", "(^a)", "(?:^a|b)", "(^|^b)", "?", "*", "+", "{0}", "(?!^)", "(?<=^a)"], 4), pick(["g", "gm", "y", ""]), word("ab\\n", 4)])
    .map(([source, flags, text]) => [source, flags, text, tried(() => text.replace(new RegExp(source, flags), "<$&>"))])`,
  "numbers":
    `return [0, -0, 1.005, -0.0001, 2.5, 999.9995, 1234567.891, 1e21, 1.5e-7, NaN, -Infinity, 12345n, [1e3, null, 0.125]].flatMap((value) =>
    [undefined, { maximumFractionDigits: 0 }, { minimumFractionDigits: 2, maximumFractionDigits: 2 }, { minimumFractionDigits: 7, useGrouping: false }].map((options) => value.toLocaleString("en-US", options)))`,
  "dates":
    `return [0, 1e12, 1705320000000, NaN, "2024-01-15t10:00:00z", "1 Oct 2020 10:00 gmt"].flatMap((time) =>
    ["toString", "toTimeString", "toLocaleString", "toLocaleDateString", "toLocaleTimeString"].map((method) => new Date(time)[method]()))`,
  "the order of characters":
    `return [[32, 127], [0xc0, 0x132], [0x141, 0x149], [0x14a, 0x166], [0x168, 0x17f], [0x3a3, 0x3cf], [0x400, 0x460], [0x1ea0, 0x1efa]]
    .flatMap(([from, to]) => times(to - from, (_, i) => String.fromCharCode(from + i))).concat(..."–—¡¿…‘’„«§•°©±£€").sort((a, b) => a.localeCompare(b))`,
  "the order of words":
    `return times(6000, () => { const pieces = pick(["aAáÄeæÆ", "sSß", "oOøÖǫe œ", "a0019.-", "dðđĐ", "иЙйеЁ", "a _\\xa0.…"]);
      return [word(pieces, 3), word(pieces, 3), { numeric: pick([true, false]), sensitivity: pick(["base", "accent", "case", undefined, undefined]), caseFirst: pick(["upper", undefined]), ignorePunctuation: pick([true, false, false]) }]; })
    .concat([["a中", "a"], ["中", "я"], ["😀", "1"], ["b", "😀"], ["中b", "中A"]]).map(([a, b, options]) => [a, b, options, a.localeCompare(b, "de", options)])`,
};

async function js(code: string): Promise<{ exitCode: number; out: string; err: string }> {
  const { exitCode, stdout, stderr } = await runOnV8(MODULE, [`code=${code}`], new Uint8Array());
  return { exitCode, out: new TextDecoder().decode(stdout), err: new TextDecoder().decode(stderr) };
}

interopTest("a script gives Node's answer", which("node") ? undefined : "needs node", async (t) => {
  for (const [name, body] of Object.entries(SAME)) {
    await t.step(name, async () => {
      const code =
        `${HELPERS} for (const one of await (async () => { ${body} })()) console.log(JSON.stringify(one));`;
      const node = await run("node", ["--input-type=module", "-e", code], {
        env: { TZ: "UTC", LC_ALL: "en_US.UTF-8" },
      });
      const { out, err } = await js(code);
      assert.deepEqual([node.code, err], [0, ""], node.stderr + err);
      const lines = out.split("\n");
      const differences = node.stdout.split("\n").flatMap((line, i) =>
        line === lines[i] ? [] : [`${lines[i]}, not ${line}`]
      );
      assert.deepEqual(differences.slice(0, 10), []);
    });
  }
});

Deno.test("a script fails with the name of a missing feature, also if it catches the error", async () => {
  for (
    const [code, name] of [
      ["(1.5).toLocaleString('de')", "Intl.NumberFormat"],
      ["[1n].toLocaleString('en', {style: 'percent'})", "style: percent"],
      ["Uint8Array.of(1).toLocaleString(['ar'])", "the locale ar"],
      ["new Date().toLocaleDateString('en', {timeZone: 'Asia/Tokyo'})", "Intl.DateTimeFormat"],
      ["'ä'.localeCompare('z', 'sv')", "Intl.Collator"],
      ["'中'.localeCompare('文')", "Intl.Collator"],
      ["'i'.toLocaleUpperCase('tr')", "the locale tr"],
      ["new Intl.Segmenter()", "Intl"],
      ["Buffer.from('a')", "Buffer"],
      ["crypto.subtle.sign()", "crypto.subtle.sign"],
    ]
  ) {
    for (const { exitCode, err } of [await js(code), await js(`try { ${code} } catch { false }`)]) {
      assert.ok(exitCode === 1 && err.includes(name), `${code}: ${err}`);
    }
  }
  assert.match((await js("1;\nconsole.table([])")).err, /not a function \(at console\.table/);
  assert.match((await js("[new Headers()]")).err, /Headers has no form in JSON/);
});

Deno.test("a test for a feature is no failure", async () => {
  assert.deepEqual(await js("typeof Buffer"), { exitCode: 0, out: "undefined", err: "" });
  for (const code of ["typeof Intl", "try { process.env } catch {}"]) {
    const { exitCode, err } = await js(code);
    assert.equal(exitCode, 0);
    assert.match(err, /no (Intl|process), which this one looked for/);
  }
});
