/** Tables in the usual code pages are read right, or refused. A model wrote their cells. */
import { deepEqual, equal, match } from "node:assert/strict";
import { Buffer } from "node:buffer";
import { join } from "node:path";
import { galleryFolder } from "./gallery.ts";
import { runOnV8 } from "./testing/v8_wasi_fixture.ts";

const module = await Deno.readFile(join(galleryFolder("csv2json"), "module.wasm"));

/** In each, # stands for the row's number. */
const WESTERN_SIGNS = "¥#|±#|#½|#¢|#°|§ #|«#»|Ø #|Tromsø|Hélène|Forlì";
const READABLE = {
  "windows-1252": [
    "# €",
    "£#.50",
    "# m³|# µg",
    "Müller: # m³|José: £#",
    "“Best”|wait…|Acme™|# – #|O’Brien",
    "JOSé|GARCíA|PEñA",
    "Müller|JOSÉ’S|Spaß…",
    "# °C",
    "#m²",
    "it’s #",
    "Müller|Köln",
    "José|Muñoz",
    "São Paulo|Conceição",
    "Malmö|Åsa",
  ],
  "windows-1250": [
    "Łódź|Wałęsa|Gdańsk|Michał|Włodawa|Białystok|Wrocław|Częstochowa|Paweł|Słupsk|Toruń|Elbląg|Płock|Małgorzata|" +
    "Wałbrzych|Włocławek|Świętochłowice|Łomża|Chełm|Suwałki|Ostrołęka|Stanisław|Radosław|Bolesław|Kołobrzeg|Głogów|Jarosław|" +
    "Dębica|Elżbieta|Grażyna|Bożena|Mikołaj|Rafał|Łukasz|Wiśniewski|Kozłowski",
  ],
  "windows-1251": ["Иванов|Москва|Петрова|Казань", "Київ|Львів|Харків|Ні"],
  "koi8-r": ["Иванов|Москва|Петрова|Казань"],
  // The last two cells are valid UTF-8 as well.
  "ibm866": ["Иванов|Москва|Петрова|Казань|чоктав|фон"],
  "shift_jis": ["東京|田中|ありがとう|カメラ"],
  "euc-jp": ["東京|田中|ありがとう|カメラ"],
};

Deno.test("a western table with signs is not misread", () => {
  const misread = WESTERN_SIGNS.split("|").filter((cell) => outcome([cell], "windows-1252") === "misread");
  deepEqual(misread, []);
});

Deno.test("ordinary tables need no parameter", () => {
  for (const [encoding, tables] of Object.entries(READABLE)) {
    for (const cells of tables) {
      equal(outcome(cells.split("|"), encoding), "right", `${cells} in ${encoding}`);
    }
  }
});

Deno.test("a doubt shows both readings, and the parameter settles it", () => {
  const bytes = Buffer.from("paid\n¥5\n", "latin1");
  const refused = runOnV8(module, [], bytes);
  equal(refused.exitCode, 1);
  match(
    `${Buffer.from(refused.stderr)}`,
    /encoding=windows-1252 reads "¥5", and encoding=iso-8859-2 reads "Ľ5"/,
  );
  match(`${Buffer.from(runOnV8(module, ["encoding=windows-1252"], bytes).stdout)}`, /"¥5"/);
});

Deno.test("a table that would pass for windows-1252 is refused with the parameter that reads it", () => {
  const tables = [
    ["cp850", "K\x94ln\r\n", "Köln"],
    ["cp850", "Jos\x82\r\n", "José"],
    ["cp850", "\x9c5\r\n", "£5"],
    ["macintosh", "M\x9fller\n", "Müller"],
    ["macintosh", "Garc\x92a\r", "García"],
    ["windows-1250", "5 K\xe8\r\n", "5 Kč"],
    ["windows-1250", "5 z\xb3\r\n", "5 zł"],
    ["windows-1250", "\xa3 Nowak\r\n", "Ł Nowak"],
    ["shift_jis", "\xd4\xcf\xc0\xde \xc0\xdb\xb3\r\n", "ﾔﾏﾀﾞ ﾀﾛｳ"],
  ];
  for (const [encoding, row, cell] of tables) {
    const bytes = Buffer.from(row.repeat(2), "latin1");
    const refused = runOnV8(module, ["header=false"], bytes);
    equal(refused.exitCode, 1, cell);
    match(`${Buffer.from(refused.stderr)}`, new RegExp(`encoding=${encoding} reads`));
    const { stdout } = runOnV8(module, ["header=false", `encoding=${encoding}`], bytes);
    deepEqual(JSON.parse(`${Buffer.from(stdout)}`), [[cell], [cell]]);
  }
});

Deno.test("lines in UTF-8 stay right beside lines in windows-1252", () => {
  const cells = ["Österreich", "Świat", "it’s", "220 В", "5 MΩ", "Gəncə", "CITTA\u0300", "בן", "م", "A型"];
  const bytes = Buffer.concat([Buffer.from("Köln\n", "latin1"), Buffer.from(cells.join("\n"))]);
  const { stdout } = runOnV8(module, ["header=false"], bytes);
  deepEqual(JSON.parse(`${Buffer.from(stdout)}`).flat(), ["Köln", ...cells]);
});

Deno.test("a script has the same doubt", async () => {
  const bytes = Buffer.from("¥5\n", "latin1");
  const js = await Deno.readFile(join(galleryFolder("js"), "module.wasm"));
  const refused = runOnV8(js, ["code=input"], bytes);
  equal(refused.exitCode, 1);
  match(`${Buffer.from(refused.stderr)}`, /in doubt/);
});

function outcome(cells: readonly string[], encoding: string): "right" | "refused" | "misread" {
  const rows = Array.from({ length: 300 }, (_, i) => [`${i}`, cells[i % cells.length].replace("#", `${i}`)]);
  const bytes = encode(rows.map((row) => `${row}\r\n`).join(""), encoding);
  const { stdout, stderr, exitCode } = runOnV8(module, ["header=false"], bytes);
  if (exitCode !== 0 && Buffer.from(stderr).includes("encoding=")) return "refused";
  return `${Buffer.from(stdout)}`.replaceAll("\n", "") === JSON.stringify(rows) ? "right" : "misread";
}

/** JavaScript can only decode these, so this tries every code of one or two bytes. */
function encode(text: string, encoding: string): Uint8Array {
  const decoder = new TextDecoder(encoding);
  const codes = new Map<string, number[]>();
  for (let first = 0; first < 256; first++) codes.set(decoder.decode(Uint8Array.of(first)), [first]);
  for (let code = 0x8140; /jis|jp/.test(encoding) && code < 0xd000; code++) {
    const pair = [code >> 8, code & 255];
    codes.set(decoder.decode(Uint8Array.from(pair)), pair);
  }
  return Uint8Array.from([...text].flatMap((letter) => codes.get(letter)!));
}
