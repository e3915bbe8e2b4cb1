/** The help above single commands: the first screen, topics, and pointers for guessed words. */
import { fitted } from "../base/command_line/command.ts";
import { COMMANDS } from "../commands.ts";
import { exitsText } from "../base/exit.ts";
import { findTool } from "../base/system_tools.ts";
import { styled } from "../base/terminal/style.ts";

export const TOPICS: readonly string[] = [...new Set(COMMANDS.map(({ group }) => group))];

export const SHORT_HELP: string = fitted(`Usage: lux9 COMMAND [options]
One tree of files across your machines, in which a file can be a function.
  demo              see three nodes at work, in a minute
  init, up, down    set up, start and stop this node
  status --short    is all in sync and backed up? If not, what to do
${styled("bold", "Mount the tree")}
  mount, open       the tree as a folder, or in the browser
  ls, cat, put      the same without a mount
  serve, folder     show a folder in the tree, or keep it in sync
  history, restore  earlier versions, and getting them back
  vault             encrypted backups
${styled("bold", "Run nodes in a mesh")}
  mesh init         create a mesh
  invite, join      add a machine to it
  deploy            install Lux9 on other machines over ssh, and add them
  share, subscribe  keep a folder (--sync) or a volume on several machines
${styled("bold", "Write translators")}
  translator, run   write files that are computed, and try them
  server            write programs that serve files

lux9 help TOPIC: ${TOPICS.join(", ")}, plugins
`) + "lux9 help COMMAND has examples, help --all lists all, ask takes plain words.\n";

const WAYS = `Serve, sync, mount or link?
  lux9 share DIR --sync    keeps a folder the same on several machines
  lux9 folder add DIR      gives a folder a history; in a mesh, asks to share it
  lux9 vault add DIR DISK  backs a folder up
  lux9 serve DIR PATH      shows a folder in the tree, without copy or history
  lux9 mount DIR           shows the whole tree as a folder, while the node runs
  lux9 mount NODE:PATH DIR shows another node's folder, as sshfs does
  lux9 share-link PATH     makes a link that you can send to somebody
  lux9 link FILE           keeps single dotfiles the same on your machines`;

export const FLAG_RULES =
  "--home DIR chooses the node, anywhere before a child command's words. -y is --yes. Reports take --json. " +
  "--dry-run shows what would be removed or replaced. A bare group, as lux9 volume, lists.";

/** Words of other tools, and the commands for them. */
export const GUESSES: readonly (readonly [words: readonly string[], commands: readonly string[]])[] = [
  [["backup", "backups"], ["vault add", "vault ls"]],
  [["stop", "quit", "shutdown"], ["down"]],
  [["start", "daemon"], ["up --detach"]],
  [["restart"], ["down", "up --detach"]],
  [["undelete", "recover", "revert", "trash"], ["restore"]],
  [["log", "logs"], ["tail /log/events", "why", "server logs"]],
  [["setup"], ["init"]],
  [["config", "configure"], ["plan", "apply"]],
  [["peers", "devices", "machines"], ["mesh peers"]],
  [["pair", "connect", "login"], ["invite", "join"]],
  [["add"], ["folder add", "serve"]],
  [["pause", "resume"], ["folder pause", "folder resume"]],
  [["delete", "remove"], ["rm"]],
  [["list", "dir"], ["ls"]],
  [["copy", "upload", "download"], ["cp", "put", "get"]],
  [["move", "rename"], ["mv"]],
  [["find", "grep"], ["search"]],
  [["versions"], ["history"]],
  [["check", "health"], ["status", "doctor"]],
  [["upgrade"], ["update"]],
  [["ssh"], ["cpu", "deploy"]],
  [["sshfs", "export"], ["serve FOLDER PATH --allow NODE", "mount NODE:PATH FOLDER"]],
  [["ping"], ["mesh ping NODE", "mesh peers"]],
  [["allow", "deny"], ["mesh allow", "mesh deny"]],
  [["gui", "web"], ["open"]],
];

/** The error for a word that is no command, if its meaning is known. */
export function guessText(word = ""): string | undefined {
  if (COMMANDS.some(({ name }) => name === word)) return undefined;
  const commands = TOPICS.includes(word)
    ? [`help ${word}`]
    : GUESSES.find(([words]) => words.includes(word))?.[1];
  return commands && `unknown command '${word}': try ${commands.map((one) => `lux9 ${one}`).join(", ")}`;
}

/** The answer to `help TOPIC` and `help --all`; undefined for other arguments. */
export function helpText([first, topic]: readonly string[]): string | undefined {
  if (first !== "help" && first !== "--help") return undefined;
  if (topic === "--all") {
    return [...TOPICS.map(topicText), pluginsText(), fitted(FLAG_RULES), fitted(exitsText())].join("\n\n");
  }
  if (topic === "plugins") return pluginsText();
  return TOPICS.includes(topic) ? topicText(topic) : undefined;
}

function topicText(topic: string): string {
  const rows = COMMANDS.filter(({ group }) => group === topic);
  return [
    styled("bold", `${topic}:`),
    ...rows.map(({ name, summary }) => `  ${name.padEnd(11)}  ${summary}`),
    ...topic === "files" ? ["", WAYS] : [],
  ].join("\n");
}

function pluginsText(): string {
  const names = (Deno.env.get("PATH") ?? "").split(":").flatMap(namesIn)
    .filter((name) => /^lux9-\w[\w.-]*$/.test(name) && findTool(name) !== undefined);
  return [
    `${styled("bold", "plugins:")} lux9 NAME runs the program lux9-NAME from PATH, if NAME is no command`,
    ...[...new Set(names)].sort().map((name) => `  ${name.slice("lux9-".length)}`),
  ].join("\n");
}

function namesIn(folder: string): string[] {
  try {
    return Array.from(Deno.readDirSync(folder), ({ name }) => name);
  } catch {
    // PATH often names folders that are missing or closed.
    return [];
  }
}
