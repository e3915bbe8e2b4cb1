/**
 * Arguments as people type them, turned into those that the commands take: `lux9 --home DIR ls` is `lux9 ls --home DIR`,
 * `help translator install` shows that command, and `ls -la` and `cp -av` mean what they mean elsewhere.
 */

/** The part of commander's `Command` that is needed here. */
export interface CommandShape {
  readonly commands: readonly CommandShape[];
  readonly options: readonly {
    readonly short?: string;
    readonly long?: string;
    readonly required: boolean;
  }[];
  readonly defaultName?: string;
  name(): string;
  aliases(): readonly string[];
}

/** Options of each command that speaks to a node; they may also stand before the command. */
const WHERE = ["--home", "--addr", "--aname", "-a"];

/** The socket of a home, and the names that people give to others. */
const SOCKET_NAME = /\/run\/9p$|^\/(var\/)?run\/|\.sock(et)?$/;

/** Short flags that stand for another option. `undefined`: the flag asks for the default, and is dropped. */
const LETTERS: Readonly<Record<string, Readonly<Record<string, string | undefined>>>> = {
  ls: { a: "--all", h: "--human-readable" },
  cp: { a: "--archive", R: "--recursive", f: undefined },
  get: { a: "--archive", R: "--recursive", f: undefined },
  put: { a: "--archive", R: "--recursive", f: undefined },
  mv: { f: undefined },
  rm: { R: "--recursive" },
  tail: { f: undefined },
};

/** Commands that take a name, and then a program with arguments of its own. */
const WRAPPERS = ["lock", "once", "borrow", "cpu"];
/** Commands whose first operand is the program. */
const RUNNERS = ["exec", "enter"];

/** The command that has to be loaded for these arguments. */
export function commandNamed(args: readonly string[]): string | undefined {
  const [first, ...rest] = args.slice(whereWordCount(args));
  return first === "help" ? rest[whereWordCount(rest)] : first;
}

/** Rewrites the arguments for commander. `program` must have the definition of the `commandNamed`. */
export function usualArguments(args: readonly string[], program: CommandShape): string[] {
  const words = args.slice(whereWordCount(args));
  if (words.length === 0) return [...args];
  if (words[0] === "help") {
    const asked = withoutHome(words, program);
    return asked.length > 2 ? [...asked.slice(1), "--help"] : asked;
  }
  const [command, ...rest] = commandFirst(args, program);
  if (WRAPPERS.includes(command) || RUNNERS.includes(command)) {
    const shape = program.commands.find((one) => one.name() === command)!;
    return [command, ...programApart(rest, shape, RUNNERS.includes(command))];
  }
  return [command, ...spelledOut(rest, LETTERS[command] ?? {}, command)];
}

/** Moves options that stand before the command behind it, and behind a command of a command: `lux9 --home DIR volume ls`. */
function commandFirst(args: readonly string[], program: CommandShape): readonly string[] {
  const names: string[] = [];
  const where: string[] = [];
  let command = program;
  let rest = args;
  for (;;) {
    const at = whereWordCount(rest);
    const inner = command.commands.find((one) => [one.name(), ...one.aliases()].includes(rest[at]));
    if (!inner) break;
    // Before the command, `-a` has no other meaning.
    where.push(...rest.slice(0, at).map((word) => word === "-a" ? "--addr" : word));
    names.push(rest[at]);
    [command, rest] = [inner, rest.slice(at + 1)];
  }
  if (names.length === 0) return args.slice(whereWordCount(args));
  const list = listOf(command);
  const options = rest.filter((word) => word !== "--json");
  if (list !== undefined && whereWordCount(options) === options.length) {
    return [...names, list, ...where, ...rest];
  }
  if (command.defaultName !== undefined && rest[0] !== "help") return [...names, ...where, ...rest];
  // With `alias lux9='lux9 --home DIR'`, commands that need no node work too.
  const needsNode = command.options.some(({ long }) => WHERE.includes(long!));
  return needsNode ? [...names, ...where, ...rest] : [...names, ...withoutHome(rest, command)];
}

/** The command that a bare group stands for. A bare `mcp` serves, as agents are set up that way. */
function listOf({ commands }: CommandShape): string | undefined {
  const names = commands.map((one) => one.name());
  return ["ls", "list", "status"].find((name) => names.includes(name));
}

/** Drops `--home DIR` for a command that uses no home. */
function withoutHome(args: readonly string[], { options }: CommandShape): string[] {
  const words = [...args];
  for (let at = 0; at < words.length && words[at] !== "--";) {
    if (words[at].startsWith("--home=")) words.splice(at, 1);
    else if (words[at] === "--home" && at + 1 < words.length) words.splice(at, 2);
    else at += options.some(({ long, required }) => required && long === words[at]) ? 2 : 1;
  }
  return words;
}

/** Puts `--` before the program's first word, so that no option is looked for from there on. */
function programApart(
  args: readonly string[],
  { options }: CommandShape,
  needsNoName: boolean,
): readonly string[] {
  const takesValue = (flag: string) =>
    options.some((one) => one.required && [one.short, one.long].includes(flag));
  let hasName = needsNoName;
  for (let at = 0; at < args.length && args[at] !== "--"; at++) {
    const word = args[at];
    if (word.startsWith("--")) at += takesValue(word) ? 1 : 0;
    // In `-nw 5s` the value is the next word, and in `-nw5s` the rest of this one.
    else if (/^-./.test(word)) {
      at += [...word].findIndex((letter) => takesValue(`-${letter}`)) === word.length - 1 ? 1 : 0;
    } else if (hasName) return args.toSpliced(at, 0, "--");
    else hasName = true;
  }
  return args;
}

/** How many words at the beginning say which node is meant. */
function whereWordCount(args: readonly string[]): number {
  let at = 0;
  while (at < args.length) {
    const [name] = args[at].split("=", 1);
    if (!WHERE.includes(name)) break;
    at += args[at].includes("=") ? 1 : 2;
  }
  return at;
}

function spelledOut(
  args: readonly string[],
  letters: Readonly<Record<string, string | undefined>>,
  command: string,
): string[] {
  if (Object.keys(letters).length === 0) return [...args];
  const words: string[] = [];
  for (const [i, arg] of args.entries()) {
    if (arg === "--") return [...words, ...args.slice(i)];
    // `tail -20`
    if (command === "tail" && /^-\d+$/.test(arg)) words.push("-n", arg.slice(1));
    // `-h` alone has always shown the help.
    else if (!/^-[A-Za-z]+$/.test(arg) || arg === "-h" || isValue(args, i, command)) words.push(arg);
    else words.push(...spelledLetters(arg.slice(1), letters, () => hasAddressAfter(args, i, command)));
  }
  return words;
}

function spelledLetters(
  cluster: string,
  letters: Readonly<Record<string, string | undefined>>,
  hasAddress: () => boolean,
): string[] {
  const words: string[] = [];
  for (const [i, letter] of [...cluster].entries()) {
    // `-a` has an address behind it, or its usual meaning.
    const namesAddress = letter === "a" && i === cluster.length - 1 && hasAddress();
    if (!(letter in letters) || namesAddress) words.push(`-${letter}`);
    else if (letters[letter] !== undefined) words.push(letters[letter]);
  }
  return words;
}

/**
 * Whether the word after the `-a` at `at` is an address: `tcp!host!5640`, `unix!/run/9p`, `host:5640`, or the path of a socket.
 * Any other path is a file for `ls -a` or `cp -a`.
 */
function hasAddressAfter(args: readonly string[], at: number, command: string): boolean {
  const word = args[at + 1];
  if (word === undefined) return false;
  if (!word.startsWith("/") && (word.includes("!") || /^[^/]+:(\d+|9pfs)$/.test(word))) return true;
  if (!word.includes("/")) return false;
  const others = args.filter((one, i) => i !== at + 1 && !/^-./.test(one) && !isValue(args, i, command));
  if (command !== "ls" && others.length < 2) return false;
  try {
    return Deno.statSync(word).isSocket === true;
  } catch {
    // A node that has stopped leaves no socket, and the files must not go to the default node instead. The sources of `put`
    // are on this machine, so a missing one is an error either way.
    return SOCKET_NAME.test(word) || command === "put" && others.length === 2;
  }
}

/** Whether a word is the value of the option before it. */
function isValue(args: readonly string[], at: number, command: string): boolean {
  const before = args[at - 1];
  return ["--home", "--addr", "--aname", "--lines"].includes(before) || command === "tail" && before === "-n";
}

/** The parser of an option that may be repeated. */
export function collect(value: string, before: string[] = []): string[] {
  return [...before, value];
}
