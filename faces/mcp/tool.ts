import { z } from "zod";
import { namesOf, NineError, pathOf } from "../../9p/mod.ts";
import type { Agent } from "./change.ts";

export type Content = { type: "text"; text: string } | { type: "image"; data: string; mimeType: string };

export interface Tool {
  readonly name: string;
  /** For the model. */
  readonly description: string;
  readonly input: z.ZodType;
  /** EINVAL if the arguments do not fit `input`. */
  call(args: unknown, agent: Agent, signal: AbortSignal): Promise<Content[]>;
}

const GivenPath = z.string().max(4096).startsWith("/")
  .refine((path) => !path.includes("\0") && !path.split("/").includes(".."), "A path has no .. and no NUL");

const normalized = (given: z.ZodString): z.ZodString =>
  given.overwrite((path) => pathOf(namesOf(path))).describe("An absolute path, such as /data/notes.md");

export const TreePath = normalized(GivenPath);

/** An agent that writes to `name/` wants a folder, and a file of that name would be in its way. */
export const FilePath = normalized(
  GivenPath.refine(
    (path) => !path.endsWith("/"),
    "A file's path does not end with a slash. To make a folder, write a file in it",
  ),
);

export function tool<Shape extends z.ZodRawShape>(
  name: string,
  description: string,
  shape: Shape,
  run: (
    args: z.output<z.ZodObject<Shape>>,
    agent: Agent,
    signal: AbortSignal,
  ) => Promise<Content[]> | Content[],
): Tool {
  // An argument that a model made up, such as `append`, must not be ignored.
  const input = z.strictObject(shape);
  return {
    name,
    description,
    input,
    async call(args, agent, signal) {
      const parsed = input.safeParse(args);
      if (!parsed.success) throw new NineError("EINVAL", z.prettifyError(parsed.error).slice(0, 1000));
      return await run(parsed.data, agent, signal);
    },
  };
}

export function json(value: unknown): Content {
  return { type: "text", text: JSON.stringify(value) };
}
