import { posix } from "node:path";
import { parseDurationIn } from "../../lib/amounts.ts";
import { NineError } from "../../os/mod.ts";
import { withUserFolder } from "../../node/users/mod.ts";
import {
  type Config,
  CONFIG_BYTES_MAX,
  type Configuration,
  type ConfigurationStatus,
  type Outcome,
  withMount,
} from "../../node/config/mod.ts";

const USAGE = "plan [name=FILE bytes=COUNT], apply [try=SECONDS] [name=FILE bytes=COUNT], confirm, " +
  "rollback [GENERATION] or serve FOLDER PATH";
const TRIAL_SEC_MAX = 86_400;

/** A line of `/configuration/ctl`. `bytes` announces a configuration of that length behind the line. */
export type Request =
  | {
    readonly verb: "plan" | "apply";
    readonly name: string;
    readonly bytes?: number;
    readonly trialSec?: number;
  }
  | { readonly verb: "confirm" }
  | { readonly verb: "rollback"; readonly generation?: number }
  | { readonly verb: "serve"; readonly folder: string; readonly at: string };

export type Answer = Outcome & ConfigurationStatus & { readonly isRunning: boolean };

/** EINVAL with the syntax. */
export function parseRequest([verb, ...words]: readonly string[]): Request {
  const wrong = (why: string) => new NineError("EINVAL", `${why}: write ${USAGE}`);
  function count(text: string | undefined, least: number, most: number): number | undefined {
    if (text === undefined) return undefined;
    if (/^\d+$/.test(text) && Number(text) >= least && Number(text) <= most) return Number(text);
    throw wrong(`${JSON.stringify(text)} is not a number from ${least} to ${most}`);
  }
  function trialSec(text: string | undefined): number | undefined {
    if (text === undefined) return undefined;
    const seconds = Math.ceil(parseDurationIn("s", text));
    if (seconds >= 1 && seconds <= TRIAL_SEC_MAX) return seconds;
    throw wrong(`${JSON.stringify(text)} is not a time from 1 to ${TRIAL_SEC_MAX} seconds`);
  }
  const option = (name: string) => words.find((word) => word.startsWith(`${name}=`))?.slice(name.length + 1);
  const options = verb === "plan" ? /^(name|bytes)=/ : /^(name|bytes|try)=/;
  if ((verb === "plan" || verb === "apply") && words.every((word) => options.test(word))) {
    const bytes = count(option("bytes"), 0, 2 * CONFIG_BYTES_MAX);
    return { verb, name: option("name") ?? "input", bytes, trialSec: trialSec(option("try")) };
  }
  if (verb === "confirm" && words.length === 0) return { verb };
  if (verb === "rollback" && words.length <= 1) return { verb, generation: count(words[0], 1, 2 ** 48) };
  if (verb === "serve" && words.length === 2) return { verb, folder: words[0], at: words[1] };
  throw wrong(JSON.stringify([verb, ...words].join(" ")));
}

export async function answerRequest(
  configuration: Configuration,
  request: Request,
  contents?: Uint8Array,
  check?: (next: Config) => void,
): Promise<Answer> {
  const outcome = await outcomeOf(configuration, request, contents, check);
  return {
    ...configuration.status(),
    changes: [],
    warnings: [],
    ...outcome,
    isRunning: configuration.isRunning,
  };
}

function outcomeOf(
  configuration: Configuration,
  request: Request,
  contents?: Uint8Array,
  check?: (next: Config) => void,
): Promise<Outcome | undefined> {
  switch (request.verb) {
    case "plan":
      return configuration.plan(contents && { contents, name: request.name });
    case "apply":
      return configuration.apply(
        contents && { contents, name: request.name },
        request.trialSec && request.trialSec * 1000,
        check,
      );
    case "confirm":
      return configuration.confirm();
    case "rollback":
      return configuration.rollback(request.generation, check);
    case "serve":
      return serve(configuration, request.folder, request.at);
  }
}

function serve(configuration: Configuration, host: string, path: string): Promise<Outcome | undefined> {
  const at = posix.resolve("/", path);
  if (!path.startsWith("/") || at === "/") {
    throw new NineError(
      "EINVAL",
      `${JSON.stringify(path)} is not a path below the root of the tree: write it as /photos`,
    );
  }
  if (/^\/(ctl|configuration)(\/|$)/.test(at)) {
    throw new NineError(
      "EEXIST",
      `A folder at ${at} would hide the files that command the node: choose another path`,
    );
  }
  return configuration.edit(`serve ${host} ${at}`, (text) => {
    const there = configuration.parse(text).mounts.filter((mount) => posix.resolve(mount.at) === at);
    if (there.length === 0) return withMount(text, { at, host });
    const folderOf = (host: string) => posix.resolve(configuration.home, withUserFolder(host));
    if (there.some((mount) => "host" in mount && folderOf(mount.host) === folderOf(host))) return undefined;
    throw new NineError(
      "EEXIST",
      `${
        there[0].place
      }: something else is mounted at ${at}: choose another path, or change that line and run lux9 apply`,
    );
  }, { remounts: true });
}
