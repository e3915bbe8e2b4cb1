export interface BucketOptions {
  endpoint?: string;
  region?: string;
  virtualHost?: boolean;
  singleWriter?: boolean;
}

/** A bucket's settings as `/vaults.ctl` takes them. Without `keys`, the node uses those that it has. */
export function bucketSettings(
  { endpoint, region, virtualHost, singleWriter }: BucketOptions,
  keys?: { id: string; secret: string; token?: string },
): Record<string, unknown> {
  return {
    endpoint: endpoint && (URL.parse(endpoint)?.href.replace(/\/$/, "") ?? endpoint),
    region,
    isVirtualHost: virtualHost,
    isSingleWriter: singleWriter,
    keys,
  };
}
