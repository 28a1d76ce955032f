// The Chinese for the fixed words and errors that reach the page in English.
import { NOT_THE_CONSOLE, SIGNED_OUT } from "../data/http";
import type { Language } from "../lib/preferences";

const ZH: Record<string, string> = {
  // Why a Broker or the Console does not answer.
  "connection refused": "连接被拒绝",
  "connection reset": "连接被重置",
  "end of stream": "连接已关闭",
  "timed out": "超时",
  "not found": "未找到",
  "bad address": "地址无效",
  "I/O error": "I/O 错误",
  "too many open files": "打开的文件过多",
  "no usable answer": "应答无效",
  "its Pod has no address yet": "其 Pod 还没有地址",
  "it refuses the Console's token": "它拒绝了 Console 的令牌",
  "it has nothing to observe": "它没有可观测的内容",
  "is this the HTTP port of a Broker?": "这是 Broker 的 HTTP 端口吗？",
  "it does not take the fences": "它不接受已删除名称列表",
  "no Broker has this Channel": "没有 Broker 拥有该 Channel",
  "too many ask about Channels at the moment": "当前查询 Channel 的请求过多",
  "the first round over the Brokers is under way": "正在首次轮询 Broker",
  "too many ask the Brokers at the moment": "当前查询 Broker 的请求过多",
  "its answer cannot be read": "无法解析其应答",
  "another retry or discard is running": "另一个重试或丢弃操作正在进行",
  "the Console was stopped": "Console 已停止",
  "disk pressure": "磁盘空间不足",
  [SIGNED_OUT]: "登录已过期，请刷新页面重新登录",
  [NOT_THE_CONSOLE]: "该响应不是来自 Console，请刷新页面，并按提示重新登录",
  "Failed to fetch": "无法连接",
  "Load failed": "无法连接",
  "NetworkError when attempting to fetch resource.": "无法连接",

  // The operator's phases.
  Ready: "就绪",
  Preflight: "预检",
  PreflightBlocked: "预检受阻",
  StorageResizing: "正在扩大存储",
  StorageBlocked: "存储变更受阻",
  ReconcileError: "调谐出错",
  InsufficientNodes: "节点不足",
  Maintenance: "维护中",
  MaintenanceBlocked: "维护受阻",
  Draining: "正在排空",
  Scaling: "正在扩缩容",
  Rolling: "正在滚动更新",
  RolloutPaused: "滚动更新已暂停",
  RolloutAwaitingApproval: "滚动更新等待批准",
  RolloutBlocked: "滚动更新受阻",
  RolloutFailed: "滚动更新失败",
  WaitingForKodoGateways: "等待 Kodo 网关",
  WaitingForKodoAdvertisement: "等待公布 Kodo 网关",
  WaitingForKodoCutover: "等待 Kodo 切换",
  WaitingForKodoProducerRestart: "等待 Kodo 生产者重启",
  DisablingKodo: "正在停用 Kodo",
  KodoDecommissionBlocked: "Kodo 下线受阻",
  Progressing: "进行中",

  // The kinds and phases of its operations, and the types of Events.
  Rollout: "滚动更新",
  Rollback: "回滚",
  ScaleDown: "缩容",
  WaitingForReady: "等待就绪",
  Replacing: "正在替换",
  Paused: "已暂停",
  AwaitingCanaryApproval: "等待批准金丝雀",
  Blocked: "受阻",
  Failed: "失败",
  Completed: "已完成",
  Normal: "正常",
  Warning: "警告",
};

/** An error is a chain of clauses, each perhaps with an HTTP status. Those that are not known stay as they came. */
export function reported(language: Language, text: string): string {
  if (language === "en") return text;
  const clauses = text.split(/(: | \(HTTP \d+\))/);
  return clauses.map((clause) => (Object.hasOwn(ZH, clause) ? ZH[clause] : clause)).join("");
}
