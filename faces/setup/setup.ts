import { z } from "@hono/zod-openapi";
import type { SetupForm } from "./forms.ts";

/** It checks no rights: the routes do. */
export interface Setup {
  readonly usualNodeName: string;
  /** The command that does what a form asks for. Without a form, the command that gives the right to set up. */
  commandFor(form: SetupForm | undefined, options: { namesHome: boolean }): string;
  foldersIn(path: string): Promise<MachineFolders>;
  /** All jobs, or those that one token has started. */
  jobs(tokenHash?: string): SetupJob[];
  start(form: SetupForm, tokenHash: string): SetupJob;
  answer(id: string, answer: { yes?: boolean; keyEnd?: string }): SetupJob;
  /** Stops waiting for a running job, and forgets any other. */
  dismiss(id: string): void;
}

/** A user shows that they have saved a key by typing this many of its last letters and digits. */
export const KEY_END_LENGTH = 6;

const text = z.string();

export const SetupJob = z.object({
  id: text,
  kind: text,
  title: text,
  state: z.enum(["running", "asking", "done", "failed", "stopped"]),
  lines: z.array(
    z.object({ level: z.enum(["result", "note", "warning", "error"]), text }).openapi("SetupLine"),
  ),
  progress: text.optional(),
  canStop: z.boolean().optional(),
  question: text.optional().describe("To be answered with yes or no"),
  key: z.object({ text, command: text.describe("A command that asks for the key") }).openapi("SetupKey")
    .optional(),
}).openapi("SetupJob");
export type SetupJob = z.infer<typeof SetupJob>;

export const MachineFolders = z.object({
  path: text,
  names: z.array(text).describe("Of its subfolders"),
  isCut: z.boolean().describe("There may be more"),
  disks: z.array(text).describe("Where other disks are mounted"),
  moreDisks: z.boolean().optional().describe("Not all disks are listed"),
}).openapi("MachineFolders");
export type MachineFolders = z.infer<typeof MachineFolders>;
