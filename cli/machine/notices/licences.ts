/** Finds the licence texts of third-party code, and formats them as a file of notices. */
import { join } from "node:path";

/** Third-party code that is linked into a module, or shipped with the program. */
export interface Linked {
  readonly name: string;
  readonly version: string;
  readonly licence: string;
  readonly texts: readonly string[];
}

const RULE = "-".repeat(80);

/** A file of notices: the introduction, a row for each piece of code, and each licence text once. */
export function formatNotice(introduction: string, linked: readonly Linked[]): string {
  const texts = [...new Set(linked.flatMap(({ texts }) => texts))];
  const rows = linked.map(({ name, version, licence, texts: own }) => {
    const numbers = own.map((text) => `[${texts.indexOf(text) + 1}]`).join(" ");
    return `- ${name} ${version}: ${licence} ${numbers}`;
  });
  const sections = texts.flatMap((text, i) => [RULE, `[${i + 1}]`, "", text.trim(), ""]);
  return [introduction, "", ...rows, "", ...sections].join("\n");
}

/** The inverse of `formatNotice`. */
export function parseNotice(notice: string): Linked[] {
  const [head, ...texts] = notice.split(new RegExp(`^${RULE}\\n\\[\\d+\\]\\n`, "m"));
  return [...head.matchAll(/^- (.+) (\S+): (.+?)((?: \[\d+\])+)$/gm)].map((
    [, name, version, licence, numbers],
  ) => ({ name, version, licence, texts: numbers.match(/\d+/g)!.map((n) => texts[+n - 1].trim()) }));
}

/**
 * The licences in a package's folder. Of a choice, MIT or else Apache; a package that names MIT or ISC and has no text gets the
 * usual one with its authors.
 */
export async function licenceTexts(
  folder: string,
  licence: string,
  authors: readonly string[],
): Promise<string[]> {
  const names: string[] = [];
  for await (const { name, isFile } of Deno.readDir(folder)) {
    if (isFile && /^(?:licen[cs]e|copying|copyright|notice|unlicense)/i.test(name)) names.push(name);
  }
  const kept = chosen(names, licence);
  const texts = await Promise.all(kept.sort().map((name) => Deno.readTextFile(join(folder, name))));
  if (texts.length > 0) return texts.map((text) => text.replaceAll("\r\n", "\n").trim());
  if (licence.includes("MIT")) return [textOf("MIT", authors)];
  if (licence === "ISC") return [textOf("ISC", authors)];
  throw new Error(
    `${folder} has no text of its licence ${
      JSON.stringify(licence)
    }: add that to cli/machine/notices/licences.ts`,
  );
}

/** Of the files of a choice, those of the licence that asks least. */
function chosen(names: readonly string[], licence: string): string[] {
  const isChoice = / OR |\//.test(licence);
  if (isChoice && licence.includes("MIT")) {
    return names.filter((name) => !/apache|unlicense|copying|copyright/i.test(name));
  }
  const apache = names.filter((name) => /apache/i.test(name));
  return isChoice && licence.includes("Apache-2.0") && apache.length > 0 ? apache : [...names];
}

/** The standard text of a licence. */
export function textOf(licence: keyof typeof TERMS, authors: readonly string[]): string {
  const holders = (authors.length > 0 ? authors : ["its authors"]).map((author) => `Copyright (c) ${author}`);
  return `${licence} License\n\n${holders.join("\n")}\n\n${TERMS[licence]}`;
}

const TERMS = {
  "BSD-3-Clause":
    `Redistribution and use in source and binary forms, with or without modification, are permitted provided that the
following conditions are met:

1. Redistributions of source code must retain the above copyright notice, this list of conditions and the following
   disclaimer.
2. Redistributions in binary form must reproduce the above copyright notice, this list of conditions and the following
   disclaimer in the documentation and/or other materials provided with the distribution.
3. Neither the name of the copyright holder nor the names of its contributors may be used to endorse or promote products
   derived from this software without specific prior written permission.

THIS SOFTWARE IS PROVIDED BY THE COPYRIGHT HOLDERS AND CONTRIBUTORS "AS IS" AND ANY EXPRESS OR IMPLIED WARRANTIES,
INCLUDING, BUT NOT LIMITED TO, THE IMPLIED WARRANTIES OF MERCHANTABILITY AND FITNESS FOR A PARTICULAR PURPOSE ARE
DISCLAIMED. IN NO EVENT SHALL THE COPYRIGHT HOLDER OR CONTRIBUTORS BE LIABLE FOR ANY DIRECT, INDIRECT, INCIDENTAL,
SPECIAL, EXEMPLARY, OR CONSEQUENTIAL DAMAGES (INCLUDING, BUT NOT LIMITED TO, PROCUREMENT OF SUBSTITUTE GOODS OR
SERVICES; LOSS OF USE, DATA, OR PROFITS; OR BUSINESS INTERRUPTION) HOWEVER CAUSED AND ON ANY THEORY OF LIABILITY,
WHETHER IN CONTRACT, STRICT LIABILITY, OR TORT (INCLUDING NEGLIGENCE OR OTHERWISE) ARISING IN ANY WAY OUT OF THE USE
OF THIS SOFTWARE, EVEN IF ADVISED OF THE POSSIBILITY OF SUCH DAMAGE.`,
  ISC:
    `Permission to use, copy, modify, and/or distribute this software for any purpose with or without fee is hereby granted,
provided that the above copyright notice and this permission notice appear in all copies.

THE SOFTWARE IS PROVIDED "AS IS" AND THE AUTHOR DISCLAIMS ALL WARRANTIES WITH REGARD TO THIS SOFTWARE INCLUDING ALL
IMPLIED WARRANTIES OF MERCHANTABILITY AND FITNESS. IN NO EVENT SHALL THE AUTHOR BE LIABLE FOR ANY SPECIAL, DIRECT,
INDIRECT, OR CONSEQUENTIAL DAMAGES OR ANY DAMAGES WHATSOEVER RESULTING FROM LOSS OF USE, DATA OR PROFITS, WHETHER IN AN
ACTION OF CONTRACT, NEGLIGENCE OR OTHER TORTIOUS ACTION, ARISING OUT OF OR IN CONNECTION WITH THE USE OR PERFORMANCE OF
THIS SOFTWARE.`,
  MIT:
    `Permission is hereby granted, free of charge, to any person obtaining a copy of this software and associated
documentation files (the "Software"), to deal in the Software without restriction, including without limitation the
rights to use, copy, modify, merge, publish, distribute, sublicense, and/or sell copies of the Software, and to permit
persons to whom the Software is furnished to do so, subject to the following conditions:

The above copyright notice and this permission notice shall be included in all copies or substantial portions of the
Software.

THE SOFTWARE IS PROVIDED "AS IS", WITHOUT WARRANTY OF ANY KIND, EXPRESS OR IMPLIED, INCLUDING BUT NOT LIMITED TO THE
WARRANTIES OF MERCHANTABILITY, FITNESS FOR A PARTICULAR PURPOSE AND NONINFRINGEMENT. IN NO EVENT SHALL THE AUTHORS OR
COPYRIGHT HOLDERS BE LIABLE FOR ANY CLAIM, DAMAGES OR OTHER LIABILITY, WHETHER IN AN ACTION OF CONTRACT, TORT OR
OTHERWISE, ARISING FROM, OUT OF OR IN CONNECTION WITH THE SOFTWARE OR THE USE OR OTHER DEALINGS IN THE SOFTWARE.`,
} as const;
