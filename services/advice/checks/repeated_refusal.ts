import type { LoggedError } from "../../../faces/client/control/mod.ts";
import { escapeText } from "../../../lib/text/escape.ts";
import type { Health, TokenHealth } from "../health.ts";
import { type Check, HOUR_MS, type Problem, spanText } from "./check.ts";

const REFUSALS_MIN = 10;
/** A client that is refused on many paths must not bury the other findings. */
const FINDINGS_MAX = 5;
const PATH_LENGTH_MAX = 500;
/** The beginning of the reason that `services/quotas` gives. */
const QUOTA =
  /^\/quota\/(volumes|users)\/([^/]+)\/(bytes|files) allows (\d+), (\d+) are used, and this needs (\d+)/;

export const repeatedRefusal: Check = {
  name: "repeated-refusal",
  rule: "One quota, or one token with scopes on one path, had ten refusals in the last hour, " +
    "and since the last change of lux9.yaml, a quota, a policy or a token.",
  sources: ["/log/errors", "/health.json"],
  find({ errors, health, nowMs }) {
    const sinceMs = Math.max(nowMs - HOUR_MS, Math.min(nowMs, health.rulesChangedMs));
    const refusals = errors.filter(({ time }) => Date.parse(time) > sinceMs);
    return [...Map.groupBy(refusals, (error) => subjectOf(error, health))]
      .filter(([subject, same]) => subject !== undefined && same.length >= REFUSALS_MIN)
      .sort(([, a], [, b]) => b.length - a.length).slice(0, FINDINGS_MAX)
      .map(([subject, same]) => {
        const last = same.at(-1)!;
        const quota = quotaOf(last);
        const token = tokenOf(last, health);
        return {
          subject,
          summary: quota
            ? `The quota of ${quota.name} has refused ${same.length} requests`
            : `The token ${token!.name ?? token!.id} was refused ${same.length} times on ${last.path}`,
          evidence: [
            `The first was ${spanText(nowMs - Date.parse(same[0].time))} ago, the last ${
              spanText(nowMs - Date.parse(last.time))
            } ago`,
            `${last.request} by ${last.user}: ${last.reason}`,
          ],
          remedy: quota?.remedy ?? revocation(token!),
        };
      });
  },
};

/** Other refusals have no subject: only giving access would end them, and anybody can cause them. */
function subjectOf(error: LoggedError, health: Health): string | undefined {
  const { code, user, path } = error;
  if (code === "EDQUOT") return quotaOf(error)?.file;
  if (code !== "EACCES" && code !== "EPERM" || !path?.startsWith("/")) return undefined;
  // The page asks for it on behalf of any user.
  if (path === "/advice.json" || !tokenOf(error, health)) return undefined;
  return escapeText(`${user}:${path.slice(0, PATH_LENGTH_MAX)}`);
}

function quotaOf({ code, reason }: LoggedError) {
  const match = code === "EDQUOT" && QUOTA.exec(reason);
  if (!match) return undefined;
  const [, kind, name, unit, limit, used, more] = match;
  const wanted = 2 * Math.max(Number(limit), Number(used) + Number(more));
  const remedy: Problem["remedy"] = {
    argv: ["lux9", "quota", ...kind === "volumes" ? ["--volume"] : [], name, `--${unit}`, String(wanted)],
    effect: `Raises the limit from ${limit} ${unit}. Or remove files.`,
  };
  return { name, file: escapeText(`/quota/${kind}/${name}/${unit}`), remedy };
}

/** The log does not name tokens, so two with the same user and scopes cannot be told apart. */
function tokenOf({ user, scopes }: LoggedError, { tokens }: Health): TokenHealth | undefined {
  const same = tokens.filter((one) =>
    one.user === user && JSON.stringify(one.scopes) === JSON.stringify(scopes)
  );
  return same.length === 1 ? same[0] : undefined;
}

function revocation({ id }: TokenHealth): Problem["remedy"] {
  return {
    argv: ["lux9", "token", "revoke", id],
    effect: "Ends the token. If its program needs this path, give it a new one by lux9 token create --scope.",
  };
}
