/** The reason why a server did not start, with advice if a program's confinement is the likely cause. */
export function withStartAdvice(reason: string, { exec }: { readonly exec?: readonly string[] }): string {
  if (exec && /\bget(pwuid|pwnam|grgid|grnam)\b/.test(reason)) {
    return `${reason}. To let a confined server look up users and groups, pass --read /etc/passwd --read /etc/group`;
  }
  if (!exec || !/Permission denied/.test(reason)) return reason;
  return `${reason}. A confined server runs only the program that you name, and opens only what --read and --write grant: ` +
    "name the program without a wrapper such as env, and set variables in its code";
}
