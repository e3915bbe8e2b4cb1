/** The readers of archives, workbooks and databases. Checksums are renewed, so that a mutation gets past them. */
import { Buffer } from "node:buffer";
import { gunzipSync } from "node:zlib";
import { BLOCK } from "../../../cli/tar/entry.ts";
import { TarReader } from "../../../cli/tar/mod.ts";
import { zipStream } from "../../../faces/zip/zip_stream.ts";
import type { GalleryName } from "../../../translators/gallery/gallery.ts";
import type { Case } from "../../../translators/gallery/golden.ts";
import { runTreeCase } from "../../../translators/gallery/golden_tree.ts";
import { runModule, samplesOf } from "./modules.ts";
import { type Parser, sender } from "./parsers.ts";

const SAMPLE_BYTES_MAX = 12_000;
const TARS = await samplesOf("tar", SAMPLE_BYTES_MAX);
/** Without the padding, in which most mutations would be lost. */
const PLAIN_TARS = TARS.filter((bytes) => bytes[0] === 0x1f).map((bytes) => gunzipSync(bytes))
  .map((bytes) => bytes.subarray(0, Math.ceil((bytes.findLastIndex(Boolean) + 1) / BLOCK) * BLOCK));

const relations = (targets: Record<string, string>) =>
  `<Relationships>${
    Object.entries(targets).map(([type, target]) =>
      `<Relationship Id="${type}" Type="/${type}" Target="${target}"/>`
    ).join("")
  }</Relationships>`;
const WORKBOOK = {
  "_rels/.rels": relations({ officeDocument: "xl/workbook.xml" }),
  "xl/_rels/workbook.xml.rels": relations({
    worksheet: "1.xml",
    sharedStrings: "sharedStrings.xml",
    styles: "styles.xml",
  }),
  "xl/workbook.xml":
    '<workbook><workbookPr date1904="1"/><sheets><sheet name="a" r:id="worksheet"/></sheets></workbook>',
  "xl/sharedStrings.xml": "<sst>\n<si><r><t>a_x000D_&amp;</t></r></si>\n</sst>",
  "xl/styles.xml":
    '<styleSheet><numFmts>\n<numFmt numFmtId="164" formatCode="[h]:mm"/>\n</numFmts><cellXfs><xf numFmtId="14"/><xf numFmtId="164"/></cellXfs></styleSheet>',
  "xl/1.xml": `<worksheet><dimension ref="A1:C2"/><sheetData>
<row r="1"><c r="A1" t="s"><v>0</v></c><c r="C1" s="0"><f>A1</f><v>45000.5</v></c></row>
<row><c s="1"><v>1.25</v></c><c t="inlineStr"><is><t>b</t></is></c></row>
</sheetData><mergeCells><mergeCell ref="A1:B1"/></mergeCells></worksheet>`,
};

export const ARCHIVES: Readonly<Record<string, Parser>> = {
  "tar for commands": {
    samples: PLAIN_TARS,
    async run(input) {
      const reader = new TarReader(sender(withChecksums(input), 700));
      while (await reader.next());
    },
  },
  "tar as a tree": { samples: PLAIN_TARS, run: (input) => readTree("tar", withChecksums(input)) },
  "compressed tar as a tree": { samples: TARS, run: (input) => readTree("tar", input) },
  "zip as a tree": { samples: await samplesOf("zip"), run: (input) => readTree("zip", input) },
  "SQLite as a tree": {
    samples: await samplesOf("sqlite", SAMPLE_BYTES_MAX),
    run: (input) => readTree("sqlite", input, ["-wal", "-journal"]),
  },
  "xlsx as a tree": {
    samples: [Buffer.from(Object.values(WORKBOOK).join("\f"))],
    async run(input) {
      const parts = input.toString("latin1").split("\f");
      const entries = Object.keys(WORKBOOK).map((name, i) => ({
        name,
        mode: 0o100644,
        modified: new Date(0),
        contents: Buffer.from(parts[i] ?? "", "latin1"),
      }));
      await readTree("xlsx", Buffer.concat(await Array.fromAsync(zipStream(ReadableStream.from(entries)))));
    },
  },
};

/** Lists all members and reads them. Each must have the size that was listed. */
async function readTree(name: GalleryName, input: Uint8Array, companions: string[] = []): Promise<void> {
  await runTreeCase(
    { input } as Case,
    companions,
    (stdin, env) =>
      Promise.resolve({ exitCode: 0, stdout: runModule(name, stdin, [], env), stderr: new Uint8Array() }),
  );
}

function withChecksums(input: Buffer): Buffer {
  const tar = Buffer.from(input);
  for (let at = 0; at + BLOCK <= tar.length; at += BLOCK) {
    const header = tar.subarray(at, at + BLOCK);
    if (!header.includes("ustar")) continue;
    const sum = header.fill(" ", 148, 156).reduce((sum, byte) => sum + byte);
    header.write(`${sum.toString(8).padStart(6, "0")}\0`, 148);
  }
  return tar;
}
