/** `lux9.workspace.yaml`: finding it, its schema, and its approval on this machine. */
import { createHash } from "node:crypto";
import { dirname } from "node:path";
import { parse } from "yaml";
import { z } from "zod";
import { exists, joinPath, NineError, reasonOf, replaceFile } from "../../../os/mod.ts";
import { BINDS_MAX } from "../../../faces/sandbox/mod.ts";
import { LIMITS } from "../../../lib/supervisor/confine/schema.ts";
import { checkedYaml, yamlText } from "../../../lib/yaml/mod.ts";
import { parseReference } from "./oci/mod.ts";
import { parseBind } from "./tree_bind.ts";

const FILE = "lux9.workspace.yaml";
const BYTES_MAX = 64 * 1024;

function parsedBy<T>(parse: (text: string) => T) {
  return z.string().max(4096).transform((text, context) => {
    try {
      return parse(text);
    } catch (thrown) {
      context.addIssue({ code: "custom", message: reasonOf(thrown) });
      return z.NEVER;
    }
  });
}

const SCHEMA = z.strictObject({
  binds: z.array(parsedBy(parseBind)).max(BINDS_MAX - 1).default([]),
  env: z.record(
    z.string().regex(/^[A-Za-z_]\w*$/),
    z.union([z.string(), z.number(), z.boolean()]).transform(String),
  )
    .default({}),
  translators: z.record(
    z.string().regex(/^[a-z0-9][\w-]{0,63}$/),
    z.string().regex(/^[0-9a-f]{64}$/, "A translator's hash has 64 hexadecimal digits"),
  ).default({}),
  image: parsedBy(parseReference).optional(),
  net: z.boolean().default(false),
  limits: LIMITS.optional(),
});

export interface Workspace {
  /** The project, by its real path. */
  readonly folder: string;
  readonly file: string;
  readonly text: string;
  /** SHA-256 of the bytes that `settings` were read from. */
  readonly hash: string;
  readonly settings: z.output<typeof SCHEMA>;
}

/** The workspace of a folder, or of the nearest above it. */
export async function findWorkspace(start: string): Promise<Workspace> {
  let folder = start;
  for (; !exists(joinPath(folder, FILE)); folder = dirname(folder)) {
    if (folder === "/") {
      throw new NineError("ENOENT", `There is no ${FILE} in ${start} or above it: write one`);
    }
  }
  const file = joinPath(folder, FILE);
  const { isFile, size } = await Deno.stat(file);
  if (!isFile || size > BYTES_MAX) {
    throw new NineError("EINVAL", `${file} must be a file of at most ${BYTES_MAX} bytes`);
  }
  const bytes = await Deno.readFile(file);
  const settings = checkedYaml(SCHEMA, bytes, file, BYTES_MAX).value;
  // As they are written: YAML reads 3.10 as the number 3.1.
  const written = parse(yamlText(bytes), { schema: "failsafe", logLevel: "error" })?.env;
  for (const name of Object.keys(settings.env)) {
    if (typeof written?.[name] === "string") settings.env[name] = written[name];
  }
  return { folder, file, settings, text: new TextDecoder().decode(bytes), hash: sha256(bytes) };
}

export async function isApproved(workspace: Workspace, home: string): Promise<boolean> {
  return (await Deno.readTextFile(approvalOf(workspace, home)).catch(() => "")).startsWith(
    `${workspace.hash} `,
  );
}

/** Replaces the approval of an earlier text. */
export async function approve(workspace: Workspace, home: string): Promise<void> {
  const approval = approvalOf(workspace, home);
  await Deno.mkdir(dirname(approval), { recursive: true, mode: 0o700 });
  await replaceFile(approval, `${workspace.hash}  ${workspace.file}\n`);
}

export async function revoke(workspace: Workspace, home: string): Promise<void> {
  if (exists(approvalOf(workspace, home))) await Deno.remove(approvalOf(workspace, home));
}

/** By the path, as direnv has it: the same text in another project would give its binds to other programs. */
function approvalOf({ file }: Workspace, home: string): string {
  return joinPath(home, "workspaces", sha256(file));
}

function sha256(data: string | Uint8Array): string {
  return createHash("sha256").update(data).digest("hex");
}
