import { Serial } from "../../lib/async/serial.ts";
import { EXITS } from "../base/exit.ts";
import { type Channel, Channels, type HostRequest } from "./channels.ts";

/** Room for the status of a large mesh. */
const OUTPUT_LENGTH_MAX = 8 * 1024 * 1024;

/** The options that scp forces (`main` in OpenSSH's scp.c). They turn off the settings that are meant for a login shell. */
const SCP_OPTIONS = [
  "-x",
  "-oPermitLocalCommand=no",
  "-oClearAllForwardings=yes",
  "-oRemoteCommand=none",
  "-oRequestTTY=no",
  "-oControlMaster=no",
  "-oForwardAgent=no",
];

/** At a terminal, hosts log in one at a time, so that a typed password goes to the ssh that asked for it. */
const prompts = new Serial();

/** The standard input of a script. */
export type Input = Pick<Blob, "size" | "stream">;

/** A script has failed, or the connection has ended. */
export class HostFailure extends Error {
  constructor(message: string, readonly exitCode: number) {
    super(message);
  }

  get isNodeUnreachable(): boolean {
    return this.exitCode === EXITS.unreachable.code;
  }
}

/**
 * One login to a host, in which scripts run one after the other. A loop in the host's sh reads them. Unlike a ControlMaster
 * of our own, this needs no socket, and still uses a master that the user has opened.
 */
export class SshSession implements AsyncDisposable {
  /** Ends each part of an answer, and the output of the user's start files. */
  readonly #mark = `lux9-${crypto.randomUUID()}`;
  readonly #child: Deno.ChildProcess;
  #input: WritableStream<Uint8Array>;
  #output: ReadableStream<string>;
  #channels: Channels | undefined;
  readonly #errors: Promise<string>;
  #unread = "";

  /** `hostName` is the name or address that ssh connects to, unless it goes through a proxy or a forwarded port. */
  private constructor(host: string, options: readonly string[], readonly hostName: string | undefined) {
    this.#child = new Deno.Command("ssh", {
      args: [...options, "--", host, `sh -c '${this.#loop}'`],
      stdin: "piped",
      stdout: "piped",
      stderr: "piped",
    }).spawn();
    this.#input = this.#child.stdin;
    this.#output = this.#child.stdout.pipeThrough(new TextDecoderStream());
    this.#errors = endOf(this.#child.stderr);
  }

  /** The login shell may be csh or fish, so this is one line without backslashes, single quotes or "!". */
  get #loop(): string {
    return [
      `printf ${this.#mark}`,
      'while read -r size script; do case $size in last) eval "$script"; exit;; esac',
      'head -c "$size" | { errors=$(sh -ec "$script" 2>&1 >&3 3>&-)',
      "code=$?",
      "cat >/dev/null",
      `printf %s ${this.#mark} "$errors" ${this.#mark} $code ${this.#mark}`,
      "} 3>&1",
      "done",
    ].join("; ");
  }

  static async open(host: string): Promise<SshSession> {
    const settings = await settingsFor(host);
    async function logIn(): Promise<SshSession> {
      const session = new SshSession(host, optionsFor(settings), directHostName(settings));
      await session.#readPart();
      return session;
    }
    return await (Deno.stdin.isTerminal() ? prompts.run(logIn) : logIn());
  }

  /** Runs commands of one line each, up to the first that fails. Returns their output. */
  async run(commands: readonly string[], input: Input = new Blob()): Promise<string> {
    const sending = this.#send([new Blob([`${input.size} ${commands.join("; ")}\n`]), input]);
    const output = await this.#readPart();
    const errors = await this.#readPart();
    const code = Number(await this.#readPart());
    await sending;
    if (code !== 0) throw failure(errors, code);
    if (output.length > OUTPUT_LENGTH_MAX) {
      throw new Error(
        `A command on the host printed more than the ${OUTPUT_LENGTH_MAX} characters allowed. ` +
          `Run it there to see why: ${commands.at(-1)}`,
      );
    }
    return output;
  }

  /**
   * Hands the login over to `command`, which must run channels.ts. Later scripts run on one of its channels, so the others
   * need no second login. They do not inherit `ownVariables`, which `command` sets for itself.
   * `serve` gets the channels that the host opens.
   */
  async multiplex(
    command: string,
    ownVariables: readonly string[],
    serve: (request: string, channel: Channel) => Promise<void>,
  ): Promise<Channels> {
    await this.#send([new Blob([`last ${command}\n`])]);
    const channels = this.#channels = new Channels(this.#output, this.#input, 1, serve);
    const shell = `unset ${ownVariables.join(" ")}; ${this.#loop}`;
    const { readable, writable } = channels.open(JSON.stringify({ shell } satisfies HostRequest));
    this.#input = writable;
    this.#output = (readable as ReadableStream<Uint8Array<ArrayBuffer>>).pipeThrough(new TextDecoderStream());
    await this.#readPart();
    return channels;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#endInput();
    await this.#child.status;
  }

  async #send(parts: readonly Input[]): Promise<void> {
    try {
      for (const part of parts) await part.stream().pipeTo(this.#input, { preventClose: true });
    } catch {
      // The pipe is closed either way, so ssh ends, and `#readPart` reports its reason.
    }
  }

  async #endInput(): Promise<void> {
    try {
      await (this.#channels ?? this.#input).close();
    } catch {
      // ssh has ended already.
    }
  }

  async #readPart(): Promise<string> {
    for (;;) {
      const end = this.#unread.indexOf(this.#mark);
      if (end !== -1) {
        const part = this.#unread.slice(0, end);
        this.#unread = this.#unread.slice(end + this.#mark.length);
        return part;
      }
      const reader = this.#output.getReader();
      const { value, done } = await reader.read();
      reader.releaseLock();
      if (done) {
        await this.#endInput();
        // A host that allows only SFTP says so on the standard output.
        throw failure(this.#unread + await this.#errors, (await this.#child.status).code);
      }
      // A part that loses its beginning stays longer than the limit, so that `run` can tell.
      this.#unread = this.#unread.slice(-(OUTPUT_LENGTH_MAX + this.#mark.length)) + value;
    }
  }
}

/** `ssh -G` prints the configuration, and does not connect. */
async function settingsFor(host: string): Promise<string> {
  const { stdout } = await new Deno.Command("ssh", { args: ["-G", ...SCP_OPTIONS, "--", host, "true"] })
    .output();
  return new TextDecoder().decode(stdout);
}

function directHostName(settings: string): string | undefined {
  if (/^proxy(jump|command) (?!none$)/m.test(settings)) return undefined;
  return /^hostname (?!localhost$|127\.|::1$)([\w.:-]+)$/m.exec(settings)?.[1];
}

/** Adds timeouts where the user has set none. */
function optionsFor(settings: string): string[] {
  const options = [...SCP_OPTIONS];
  if (!/^connecttimeout \d/m.test(settings)) options.push("-oConnectTimeout=30");
  if (!/^serveraliveinterval [1-9]/m.test(settings)) options.push("-oServerAliveInterval=15");
  // scp overrides this setting by asking for a subsystem. An older ssh does not know it.
  if (/^sessiontype /m.test(settings)) options.push("-oSessionType=default");
  return options;
}

function failure(errors: string, code: number): HostFailure {
  return new HostFailure(errors.trim().split(/\r?\n/).slice(-3).join(" ") || `ssh exited with ${code}`, code);
}

async function endOf(stream: ReadableStream<Uint8Array<ArrayBuffer>>): Promise<string> {
  let text = "";
  for await (const piece of stream.pipeThrough(new TextDecoderStream())) {
    text = (text + piece).slice(-OUTPUT_LENGTH_MAX);
  }
  return text;
}
