/** What Deno and the kernel report when confinement stops a module or its packages, and what the user can do. The first match counts. */
const ADVICE: readonly (readonly [RegExp, string])[] = [
  [/Failed to get user info/, "grant /etc/passwd in lux9.yaml, with grants.read"],
  [
    /Failed to spawn|^Command failed: |\bspawn(Sync)? .*E(PERM|ACCES)/,
    "a confined server cannot start a process: grants.unconfined in lux9.yaml turns its sandbox off",
  ],
  [
    // Deno throws this from `ref` and `unref` of a child process that could not start, before it reports why.
    /Cannot read properties of undefined \(reading '(un)?ref'\)/,
    "if a package started a process, the sandbox refused that: grants.unconfined in lux9.yaml turns it off",
  ],
  [
    /Could not locate the bindings file|No native build was found|Cannot find module '[^']*\.node'/,
    "this package needs an install script for its native code, and Lux9 runs none: use one that comes with its binaries",
  ],
  [
    /npm package not found in cache|lockfile is out of date|Cannot find module '[^./]/,
    "a version has only the packages that its code imports by name: add an import, and swap",
  ],
  [
    /too many attached databases - max 0/,
    "VACUUM and ATTACH need a kernel with Landlock, or an unconfined server",
  ],
  [
    /EPERM: operation not permitted, watch |^Operation not permitted about \[/,
    "a server can watch files, even in its state folder, only if it is granted a folder: " +
    "add one in lux9.yaml, with grants.read or grants.write",
  ],
  [
    /EAI_AGAIN|failed to lookup address/,
    "if the server lacks this host, grant it in lux9.yaml, with grants.connect. If it has the grant, check the host's name " +
    "and this machine's name servers",
  ],
  [
    /\b(connect|listen|bind) E(PERM|ACCES)|tcp \w+ error: (Permission denied|Operation not permitted)|^(Permission denied|Operation not permitted)$/,
    "if the server lacks this address, grant it in lux9.yaml, with grants.connect or grants.listen",
  ],
  [
    /permission denied[:,] \w+ '/i,
    "if the server lacks this path, grant it in lux9.yaml, with grants.read or grants.write",
  ],
];

/** Adds the likely cause to the message of an exception. Libraries wrap these errors, so only their text is left to tell them by. */
export function withConfinementAdvice(message: string): string {
  const advice = ADVICE.find(([pattern]) => pattern.test(message))?.[1];
  // After the first line, since a long message is cut.
  return advice ? message.replace(/:?$/m, `: ${advice}`) : message;
}
