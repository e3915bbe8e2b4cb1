/** Whether the quirks of rclone apply to a request. README.md lists them. */
export function isRclone(request: Request): boolean {
  return request.headers.get("User-Agent")?.startsWith("rclone/") ?? false;
}
