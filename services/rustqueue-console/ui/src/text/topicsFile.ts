// The Chinese for a Broker's warnings about its topics file. The place in the file, which may precede one, stays as it is.
// Only a Broker of 0.17.0 warns of an unknown key or a bare M.
const WARNINGS: [RegExp, string][] = [
  [/ does not exist, and counts as empty$/, " 不存在，按空文件处理"],
  [/^it names (\d+) Topics, but queue\.max_topics is (\d+), so the others refuse publishes$/, "其中声明了 $1 个 Topic，但 queue.max_topics 为 $2，因此其余的 Topic 拒绝发布"],
  [/unknown key (.+) is ignored$/, "未知的键 $1 已被忽略"],
  [/overflow has no effect without a size limit$/, "未设置容量上限时 overflow 不起作用"],
  [/ is read as (\S+), because M means minutes; write m for minutes, or d for days$/, " 被解析为 $1，因为 M 表示分钟；分钟请写 m，天请写 d"],
  [/below feature level 3, one delayed message keeps all later segments on disk$/, "功能级别低于 3 时，一条延迟消息会使其后的所有分段都留在磁盘上"],
  [/a message that is delayed beyond ttl_seconds is discarded before it is due$/, "延迟超过 ttl_seconds 的消息会在到期前被丢弃"],
];

/** Null for a warning that this page does not know, as from a newer Broker. */
export function chineseWarning(text: string): string | null {
  const found = WARNINGS.find(([pattern]) => pattern.test(text));
  return found === undefined ? null : text.replace(...found);
}
