/** sshfs to this machine. No port is opened, and no settings or keys of the machine are used. */
import { existsSync } from "node:fs";
import { which } from "../../interop/command.ts";
import { sh } from "../../interop/fuse/rig.ts";
import { guard } from "../../interop/guard.ts";

const SFTP_SERVER = "/usr/lib/openssh/sftp-server";
const SSHD = "/usr/sbin/sshd";

/** What sshfs runs in place of ssh. The second has no encryption, and two processes fewer on the way. */
export const SSH_COMMANDS = {
  "sshfs": `ssh -F none -i key -o UserKnownHostsFile=hosts -o StrictHostKeyChecking=accept-new \
    -o "ProxyCommand=${SSHD} -i -f sshd_config" "$@"`,
  "sshfs without ssh": SFTP_SERVER,
};

const PREPARE = `cd "$1"; mkdir served mounted; ssh-keygen -q -t ed25519 -N '' -f key
  printf '%s\\n' "HostKey $1/key" "AuthorizedKeysFile $1/key.pub" 'StrictModes no' 'Subsystem sftp internal-sftp' >sshd_config
  printf '#!/bin/sh\\ncd "%s"; echo $$ >pid; exec %s 2>log\\n' "$1" "$2" >ssh; chmod +x ssh
  [ "$(id -u)" != 0 ] || mkdir -p /run/sshd`;

export function sshfsMissing(): string | undefined {
  return which("sshfs") && existsSync(SSHD) ? undefined : "needs the packages sshfs and openssh-server";
}

/** The processes that serve a mount point: sshfs, and its ssh command with all descendants. */
export async function sshfsPids(folder: string): Promise<number[]> {
  const script = `below() { echo $1; for child in $(pgrep -P $1); do below $child; done; }
    pgrep -f "^sshfs .* $1$"; below $(cat "$(dirname "$1")/pid")`;
  return (await sh(script, folder)).split("\n").map(Number);
}

/** Mounts a new folder in `above` until the stack is disposed of, and returns the mount point. */
export async function mountSshfs(
  command: string,
  above: string,
  stack: AsyncDisposableStack,
): Promise<string> {
  const work = await Deno.makeTempDir({ dir: above });
  const folder = `${work}/mounted`;
  await sh(PREPARE, work, command);
  stack.use(guard('fusermount3 -u -z "$1"', folder));
  await sh('sshfs -o "ssh_command=$1/ssh" "here:$1/served" "$2" || { cat "$1/log"; exit 1; }', work, folder);
  stack.defer(async () => void await sh('fusermount3 -u "$1"', folder));
  return folder;
}
