import { Option } from "commander";
import type { Command } from "../base/command_line/command.ts";
import { exists } from "../../os/mod.ts";
import { addSubcommands, type SubcommandRow } from "../base/command_line/subcommands.ts";
import {
  EncryptedHome,
  encryptHome,
  finishErasing,
  type KeyOptions,
  METHOD_NAMES,
  type MethodName,
  newSecret,
  recoveryKeyText,
  unlockHome,
} from "./encryption/mod.ts";
import { Exit } from "../base/exit.ts";
import { homePath, USUAL_HOME } from "../base/home.ts";
import { print, printJson, visible, warn } from "../base/output.ts";

interface Options extends KeyOptions {
  readonly home?: string;
  readonly json?: boolean;
  readonly method?: MethodName;
  readonly recovery?: boolean;
  readonly newKeyFile?: string;
  readonly newKeyCommand?: string;
}

const COMMANDS: readonly SubcommandRow[] = [
  ["encrypt", "put the whole data directory on fscrypt or gocryptfs", defineEncrypt],
  ["unlock", "make an encrypted data directory readable", defineUnlock],
  ["lock", "make it unreadable again", defineLock],
  ["status", "show whether the data directory is encrypted and locked", defineStatus],
  ["passphrase", "change the passphrase, key file or key command", definePassphrase],
  ["recovery-key", "print the recovery key again", defineRecoveryKey],
];

export function define(command: Command): void {
  command.details(`
The data directory has the node's volumes, keys, logs and caches. lux9 up unlocks an encrypted data directory, and it stays unlocked
until lux9 home lock or the next boot.

Examples:
  lux9 down && lux9 home encrypt && lux9 up --detach
  lux9 down && lux9 home lock`);
  addSubcommands(command, COMMANDS);
}

function withHome(command: Command, help: string): Command {
  return command.option("--home <dir>", `the node's data directory ${USUAL_HOME}`).option(
    "--json",
    "print JSON",
  )
    .details(`\n${help}`);
}

function withKey(command: Command): Command {
  return command
    .option("--key-file <file>", "take the secret from this file")
    .option("--key-command <command>", "take the secret from the output of this shell command");
}

function withRecovery(command: Command): Command {
  return withKey(command).addOption(
    new Option("--recovery", "ask for the recovery key instead").conflicts(["keyFile", "keyCommand"]),
  );
}

function defineEncrypt(command: Command): void {
  withKey(command).addOption(
    new Option("--method <name>", "default: fscrypt if the file system has it").choices(METHOD_NAMES),
  );
  withHome(
    command,
    `It asks for a passphrase, unless a file or a command gives the secret. It copies the data directory into HOME.encrypted, compares
the copy, and overwrites the plain files. The node must be stopped. After an interruption, run it again.

Examples:
  lux9 home encrypt
  lux9 home encrypt --key-file /media/stick/lux9.key
  lux9 home encrypt --key-command 'pass show lux9'`,
  ).action(encrypt);
}

async function encrypt(options: Options): Promise<void> {
  const home = homePath(options.home);
  const before = EncryptedHome.at(home);
  if (before) {
    if (await finishErasing(before)) warn("Erased the plain files that an interrupted run had left");
    return report(options, `${home} is encrypted already; lux9 home recovery-key prints its recovery key`);
  }
  const { encrypted, master } = await encryptHome(home, options);
  const recoveryKey = recoveryKeyText(master);
  if (options.json) printJson({ ...stateOf(home), recoveryKey });
  else {
    print(visible(`Encrypted ${home} with ${encrypted.method.name}`));
    print(
      `Its recovery key opens it if the secret is lost. Keep it away from this machine:\n\n  ${recoveryKey}\n`,
    );
  }
  await finishErasing(encrypted);
  if (!options.json) {
    print("Overwrote the plain files. Free blocks, snapshots and backups may still hold older plain text");
  }
  warnOfKeyBeside(encrypted);
}

function defineUnlock(command: Command): void {
  withHome(
    withRecovery(command),
    `Without a terminal, a passphrase or recovery key is a line of the standard input.

Examples:
  lux9 home unlock
  lux9 home unlock --recovery`,
  ).action(async (options: Options) => {
    const encrypted = encryptedHome(options);
    await unlockHome(encrypted, options);
    report(options, `Unlocked ${encrypted.home}`);
  });
}

function defineLock(command: Command): void {
  withHome(command, "Examples:\n  lux9 down && lux9 home lock").action(async (options: Options) => {
    const encrypted = encryptedHome(options);
    await finishErasing(encrypted);
    await encrypted.lock();
    report(options, `Locked ${encrypted.home}`);
  });
}

function defineStatus(command: Command): void {
  withHome(command, "Examples:\n  lux9 home status").action((options: Options) => {
    const encrypted = EncryptedHome.at(homePath(options.home));
    if (!encrypted) return report(options, `${homePath(options.home)} is not encrypted`);
    const { home, method, isLocked, container } = encrypted;
    report(options, `${home} is encrypted with ${method.name}, and ${isLocked ? "locked" : "unlocked"}`);
    if (!options.json) print(visible(`It unlocks by ${sourceText(encrypted)}`));
    if (exists(`${container}/plain`)) {
      warn(`${container}/plain is not erased yet: run lux9 home encrypt again`);
    }
  });
}

function definePassphrase(command: Command): void {
  withRecovery(command)
    .option("--new-key-file <file>", "unlock by this file from now on")
    .option("--new-key-command <command>", "unlock by this command from now on");
  withHome(
    command,
    `It takes the present secret, then the new one, and leaves the data directory unlocked. The recovery key stays the same.

Examples:
  lux9 home passphrase
  lux9 home passphrase --recovery          the passphrase is forgotten
  lux9 home passphrase --new-key-command 'pass show lux9'`,
  ).action(async (options: Options) => {
    const encrypted = encryptedHome(options);
    const master = await encrypted.masterKey(options);
    await encrypted.unlock(master);
    const secret = await newSecret({ keyFile: options.newKeyFile, keyCommand: options.newKeyCommand });
    await encrypted.setSecret(master, secret);
    report(options, `${encrypted.home} now unlocks by ${sourceText(encrypted)}`);
    warnOfKeyBeside(encrypted);
  });
}

function defineRecoveryKey(command: Command): void {
  withHome(withKey(command), "Examples:\n  lux9 home recovery-key").action(async (options: Options) => {
    const recoveryKey = recoveryKeyText(await encryptedHome(options).masterKey(options));
    if (options.json) printJson({ recoveryKey });
    else print(recoveryKey);
  });
}

function encryptedHome(options: Options): EncryptedHome {
  const home = homePath(options.home);
  const encrypted = EncryptedHome.at(home);
  if (!encrypted) throw new Exit("failed", `${home} is not encrypted: see lux9 home encrypt`);
  return encrypted;
}

function report({ home, json }: Options, text: string): void {
  if (json) printJson(stateOf(homePath(home)));
  else print(visible(text));
}

function stateOf(home: string): object {
  const encrypted = EncryptedHome.at(home);
  if (!encrypted) return { home, encrypted: false, locked: false };
  const { isLocked, method, container } = encrypted;
  return { home, encrypted: true, locked: isLocked, method: method.name, container };
}

function sourceText({ source }: EncryptedHome): string {
  if (source.by === "passphrase") return "a passphrase";
  return source.by === "file" ? `the file ${source.file}` : `the command ${source.command}`;
}

function warnOfKeyBeside(encrypted: EncryptedHome): void {
  if (encrypted.hasKeyBeside) {
    warn("The key file is on the same disk as the data directory, so a thief of that disk has both");
  }
}
