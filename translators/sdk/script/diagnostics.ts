/** Reads the errors that `deno check` prints. */
import { stripVTControlCharacters } from "node:util";
import type { ProjectPackages } from "./project_packages.ts";

/** Deno's hints name its own flags and commands, which lux9 does not have. */
const FOREIGN_HINT =
  /--no-check|--(unstable-)?sloppy-imports|`deno |may still work|still might work|minimum-dependency-age/;

/** Without `noImplicitAny`, TypeScript gives `const rows = []` the type `never[]`, and refuses code that it otherwise accepts. */
export function mayNeedInference(printed: string): boolean {
  return /type '(never(\[\])?|null|undefined)'/i.test(printed);
}

/** The codes from 7000 to 7099 are the complaints of `noImplicitAny`. */
export function onlyLacksAnnotations(printed: string): boolean {
  return stripVTControlCharacters(printed).match(/\bTS\d+(?= \[ERROR\])/g)?.every((code) =>
    /^TS70\d\d$/.test(code)
  ) ?? false;
}

export function withOwnAdvice(printed: string, project: ProjectPackages): string {
  const kept = printed.split("\n").filter((line) => !FOREIGN_HINT.test(line)).join("\n");
  if (printed.includes("Cannot find name 'Buffer'")) {
    return `${kept.trimEnd()}\nFor the types of Buffer, write import { Buffer } from "node:buffer"\n`;
  }
  if (printed.includes("minimum-dependency-age")) {
    return `${kept.trimEnd()}\nThe version is too new to be trusted yet. Import an older one, or a range of versions, or wait a day\n`;
  }
  const [, bare] = /"([\w@][\w@./-]*)" not (?:a dependency|prefixed)/.exec(printed) ?? [];
  const name = /^(?:@[^/]+\/)?[^/]+/.exec(bare ?? "")?.[0] ?? /npm package '([^']+)'/.exec(printed)?.[1];
  const advice = name && project.adviceFor(name);
  if (advice) return `${kept.trimEnd()}\n${advice}\n`;
  return bare ? `${kept.trimEnd()}\nWrite "npm:${bare}" for a package, or "./${bare}" for a file\n` : kept;
}
