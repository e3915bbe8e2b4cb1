import type { Manifest } from "../manifest/mod.ts";

const SECRET_NAME = /pass|pwd|secret|token|credential|key$|(^|[-_])(pw|pin|auth|salt)$/i;

/** Whether a module's arguments, from `argvOf`, must stay on this node. An argument without a name may be anything. */
export function hasSecret(argv: readonly string[], { parameters }: Manifest): boolean {
  return argv.some((arg) => {
    const [, name] = /^([\w-]+)=[^=]/.exec(arg) ?? [];
    const parameter = parameters.find(({ name }) => arg.startsWith(`${name}=`));
    if (!parameter) return name === undefined || SECRET_NAME.test(name);
    return arg !== `${parameter.name}=` && (parameter.secret ?? SECRET_NAME.test(parameter.name));
  });
}
