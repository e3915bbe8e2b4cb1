/** The server `documents`: JSON files that Automerge merges. docs/design/documents.md explains how. */
import type { Context, FileServer } from "lux9";
import type { BuiltInContext } from "../../sdk/control/mod.ts";
import { start, type Started } from "./start.ts";

let started: Started;

export default async function documents(context: Context & BuiltInContext): Promise<FileServer> {
  started = await start(context);
  return started.server;
}

export function stop(): Promise<void> {
  return started.stop();
}
