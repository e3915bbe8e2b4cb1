import type { Command } from "../base/command_line/command.ts";
import { Exit } from "../base/exit.ts";
import { vaultArgument } from "../../services/jobs/vaults/client.ts";
import { type BucketOptions, bucketSettings } from "../../services/jobs/vaults/bucket_settings.ts";

export function withBucket(command: Command): Command {
  return command
    .option("--endpoint <url>", "the provider of a bucket, as https://s3.eu-west-1.amazonaws.com")
    .option("--region <name>", "the bucket's region (default: as the endpoint says)")
    .option("--virtual-host", "address the bucket as BUCKET.HOST, and not as HOST/BUCKET");
}

/** The vault, and for a bucket its settings with the keys of the environment. */
export function vaultWithSettings(
  name: string,
  { endpoint, region, virtualHost, singleWriter }: BucketOptions,
): { name: string; path?: string; settings?: Record<string, unknown> } {
  if (!name.startsWith("s3://")) {
    if ((endpoint ?? region ?? virtualHost ?? singleWriter) === undefined) return vaultArgument(name);
    throw new Exit(
      "usage",
      "--endpoint, --region, --virtual-host and --single-writer are for a vault named s3://BUCKET/PREFIX",
    );
  }
  const id = Deno.env.get("AWS_ACCESS_KEY_ID");
  const secret = Deno.env.get("AWS_SECRET_ACCESS_KEY");
  if (!id !== !secret) {
    throw new Exit("usage", "Only one of AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY is set: set both");
  }
  const keys = id && secret
    ? { id, secret, token: Deno.env.get("AWS_SESSION_TOKEN") || undefined }
    : undefined;
  const settings = bucketSettings({ endpoint, region, virtualHost, singleWriter }, keys);
  return { ...vaultArgument(name), settings };
}
