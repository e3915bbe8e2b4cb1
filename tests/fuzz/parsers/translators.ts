/** The parsers around translators: names of outputs, files of modules, the record of `compute --to`, and dates in `sql`. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { resolve } from "node:path";
import { parseJournal, parseRecord } from "../../../cli/translators/outputs/mirror_record.ts";
import { NineError } from "../../../os/mod.ts";
import { Exclusion } from "../../../translators/recipe/exclusion.ts";
import { Naming, namingMistake } from "../../../translators/recipe/naming.ts";
import {
  findPassedComponent,
  findUnboundedBuiltin,
  isPythonModule,
  packFiles,
  pythonModule,
  pythonPartsOf,
  section,
  unpackFiles,
} from "../../../translators/script/mod.ts";
import { runModule } from "./modules.ts";
import { hex, ofBytes, ofText, type Parser } from "./parsers.ts";

const COMPONENT_HEAD = hex("0061736d 0d000100");
/** It has a lift, a lower with two options, and a resource.drop. */
const COMPONENT = Buffer.concat([COMPONENT_HEAD, section(8, hex("03 0000000000 01000002000300 0300"))]);
const DATES = [
  "15.01.2025",
  "Jan 15, 2025 3:04 PM",
  "15/Jan/2025:10:00:00 +0100",
  "Mi 5. März 25 10:00:01,5",
  "2025年1月5日",
];

export const TRANSLATORS: Readonly<Record<string, Parser>> = {
  "templates of names": ofText(
    findInputAgain,
    "{dir}/{stem}.html\na.b.md",
    "{dir}/x{name}/i.{ext}\n.a",
    "{ext}/{stem}-{dir}\né.c",
  ),
  "excluded inputs": ofText(
    (text) => new Exclusion(text.split("\n")).covers("../a/b/c.md"),
    "drafts/\n../a/**/[b-d].m?\n*.tmp",
  ),
  "records of compute --to": ofText(
    (text) => parseRecord(text, "f").keys().forEach(assertInside),
    '[["a/b",{"source":"s","hash":"h"}],["c",{"source":"s"}]]',
  ),
  "journals of compute --to": ofText((text) => {
    for (const intent of parseJournal(text)) assertInside("name" in intent ? intent.name : intent.temporary);
  }, '{"temporary":"a/.lux9-1-2","pid":1}\n{"name":"a/b","copy":{"source":"s"}}'),
  "built-ins of components": ofBytes(
    findUnboundedBuiltin,
    COMPONENT,
    Buffer.concat([COMPONENT_HEAD, section(4, COMPONENT)]),
  ),
  "instances and aliases of components": ofBytes(
    findPassedComponent,
    Buffer.concat([COMPONENT_HEAD, section(5, [2, 0, 0, 1, 1, 0x61, 1, 0, 1, 1, 0, 1, 0x61, 1, 0])]),
    Buffer.concat([COMPONENT_HEAD, section(6, [2, 1, 0, 0, 1, 0x61, 4, 2, 1, 0])]),
  ),
  "modules in Python": ofBytes(
    (bytes) => isPythonModule(bytes) && pythonPartsOf(bytes),
    pythonModule({ main: "a.py", types: {}, sources: [] }, COMPONENT, COMPONENT),
  ),
  "packed files": ofBytes(
    unpackFiles,
    packFiles({ files: [{ path: "/a/b", size: 9, deflated: COMPONENT }], whole: ["/a"], omitted: ["/c"] }),
  ),
  "written dates": { ...ofText(readDate, ...DATES), count: 20 },
};

function assertInside(path: string): void {
  assert.equal(resolve("/v", path), `/v/${path}`);
}

/** The text has a template and an input's name. The shortcuts of a lookup must lead from the output back to that input. */
function findInputAgain(text: string): void {
  const [template, name = ""] = text.split("\n");
  if (namingMistake(template) || /^\.{0,2}$|[/\0]/.test(name) || Buffer.byteLength(name) > 255) {
    throw new NineError("EINVAL", "The template or the name is invalid");
  }
  const naming = new Naming(template);
  const output = naming.outputOf(["folder", name]);
  assertInside(output.join("/"));
  const tail = output.slice(naming.keepsFolders ? naming.prefix.length + 1 : 0);
  assert.ok(naming.candidatesFor(tail, undefined)?.includes(name) ?? true);
}

function readDate(text: string): void {
  const table = Buffer.from(`d,n\n"${text.replaceAll('"', '""')}",1\n`);
  const output = runModule("sql", table, ["query=select date(d) d, n from input", "dates=dmy"]);
  // A plain number is a Julian day, whose negative year gets a formula's guard.
  assert.match(output.toString(), /^d,n\n(("'-)?\d{4}-\d\d-\d\d"?)?,1\n$/);
}
