/** An sshd and its client, with keys of their own. They use no settings or keys of the machine. */
import { mustRun, which } from "../interop/command.ts";
import { Background } from "./background.ts";

const PREPARE = `cd "$1"; ssh-keygen -q -t ed25519 -N '' -f key; [ "$(id -u)" != 0 ] || mkdir -p /run/sshd
  printf '%s\\n' "HostKey $1/key" "AuthorizedKeysFile $1/key.pub" 'StrictModes no' 'PidFile none' \\
    'Subsystem sftp internal-sftp' >sshd_config`;

export interface Sshd extends AsyncDisposable {
  /** The options by which ssh logs in. */
  readonly options: readonly string[];
}

/** `before` are words in front of the program, as `nsenter …`. */
export async function startSshd(
  folder: string,
  address: string,
  before: readonly string[] = [],
): Promise<Sshd> {
  await mustRun("sh", ["-ec", PREPARE, "sh", folder]);
  const config = ["-f", `${folder}/sshd_config`, "-o", `ListenAddress=${address}`];
  const sshd = new Background([...before, which("sshd")!, "-D", "-e", ...config]);
  await sshd.says(/listening/);
  return {
    options: [
      "-F",
      "none",
      "-i",
      `${folder}/key`,
      "-o",
      `UserKnownHostsFile=${folder}/hosts`,
      "-o",
      "StrictHostKeyChecking=accept-new",
      "-o",
      "BatchMode=yes",
    ],
    [Symbol.asyncDispose]: () => sshd[Symbol.asyncDispose](),
  };
}
