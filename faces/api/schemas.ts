import { type OpenAPIHono, z } from "@hono/zod-openapi";
import { reasonOf } from "../../os/mod.ts";
import { checkedPath, type FaceEnv } from "../http/mod.ts";

export type Api = OpenAPIHono<FaceEnv>;

interface Json<Schema> {
  content: { "application/json": { schema: Schema } };
}

export const TreePath = z.string().transform((text, context) => {
  try {
    return checkedPath(text);
  } catch (thrown) {
    context.addIssue(reasonOf(thrown));
    return z.NEVER;
  }
}).openapi({ description: "An absolute path in the tree", example: "/data" });

export const FileInfoSchema = z.object({
  path: z.string(),
  name: z.string(),
  type: z.enum(["file", "directory", "symlink", "other"]),
  size: z.int().openapi({ format: "int64", description: "Bytes. Without an etag the file may be longer" }),
  mode: z.int().describe("Permission bits"),
  owner: z.string(),
  group: z.string(),
  modified: z.iso.datetime(),
  created: z.iso.datetime().optional(),
  etag: z.string().optional().describe("The version, with its quotes, for If-Match"),
  target: z.string().optional().describe("Where a symbolic link points"),
}).openapi("FileInfo");

const Problem = z.object({
  code: z.string().openapi({ description: "The name of an errno", example: "ENOENT" }),
  message: z.string(),
}).openapi("Problem");

/** The answers that any route may give. */
export const ERRORS = {
  "4XX": json(Problem, "The request was refused"),
  "5XX": json(Problem, "The request failed"),
};

/** A response. */
export function json<Schema extends z.ZodType>(
  schema: Schema,
  description: string,
): Json<Schema> & { description: string } {
  return { description, content: { "application/json": { schema } } };
}

/** The body of a request. */
export function jsonBody<Schema extends z.ZodType>(schema: Schema): Json<Schema> & { required: true } {
  return { required: true, content: { "application/json": { schema } } };
}
