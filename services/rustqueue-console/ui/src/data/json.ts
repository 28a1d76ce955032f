// JSON.parse in pieces. A snapshot of 10,000 Topics has many megabytes, and the page would stand still while they are read at once.
const PIECE_BYTES = 256 * 1024;
const QUOTE = 0x22;
const COMMA = 0x2c;
const BACKSLASH = 0x5c;
const LIST = 0x5b;
const LIST_END = 0x5d;
const OBJECT = 0x7b;
const OBJECT_END = 0x7d;

/** Goes on in a task of its own, without the delay that browsers put on timers in a row. */
const nextTask = () =>
  new Promise<void>((resolve) => {
    const { port1, port2 } = new MessageChannel();
    port1.onmessage = () => {
      port1.close();
      resolve();
    };
    port2.postMessage(null);
  });

/** Parses the items of lists that are members of the outermost object as they come, and all else at the end. No byte of a longer UTF-8 character looks like ASCII. */
class Parser {
  private readonly decoder = new TextDecoder();
  private readonly lists: unknown[][] = [];
  /** The document in which each of those lists holds nothing but its index. */
  private frame = "";
  /** The list that is open, and its text behind the items that it has. */
  private open: { items: unknown[]; text: string } | null = null;
  private isObject = false;
  private place = { depth: 0, quoted: false, escaped: false };

  take(bytes: Uint8Array) {
    let { depth, quoted, escaped } = this.place;
    let from = 0;
    let comma = -1;
    for (let at = 0; at < bytes.length; at++) {
      const byte = bytes[at];
      if (escaped) escaped = false;
      else if (byte === QUOTE) quoted = !quoted;
      else if (quoted) escaped = byte === BACKSLASH;
      else if (byte === COMMA && depth === 2) comma = at;
      else if (byte === OBJECT && ++depth === 1) this.isObject = true;
      else if (byte === LIST && ++depth === 2 && this.isObject) {
        this.append(bytes.subarray(from, at + 1));
        from = at + 1;
        this.open = { items: [], text: "" };
        this.frame += String(this.lists.push(this.open.items) - 1);
      } else if ((byte === LIST_END || byte === OBJECT_END) && --depth === 1 && this.open !== null) {
        this.append(bytes.subarray(from, at));
        from = at;
        parseItems(this.open, this.open.items.length === 0);
        this.open = null;
      }
    }
    if (this.open !== null && comma >= from) {
      this.append(bytes.subarray(from, comma));
      from = comma + 1;
      parseItems(this.open, false);
    }
    this.append(bytes.subarray(from));
    this.place = { depth, quoted, escaped };
  }

  end(): unknown {
    const whole: unknown = JSON.parse(this.frame + this.decoder.decode());
    if (!this.isObject) return whole;
    const members = Object.entries(whole as Record<string, unknown>);
    return Object.fromEntries(members.map(([key, value]) => [key, Array.isArray(value) ? this.lists[value[0] as number] : value]));
  }

  private append(bytes: Uint8Array) {
    const text = this.decoder.decode(bytes, { stream: true });
    if (this.open === null) this.frame += text;
    else this.open.text += text;
  }
}

function parseItems(list: { items: unknown[]; text: string }, mayBeNone: boolean) {
  const items = JSON.parse(`[${list.text}]`) as unknown[];
  if (items.length === 0 && !mayBeNone) throw new SyntaxError("a list of the JSON document lacks an item");
  for (const item of items) list.items.push(item);
  list.text = "";
}

/** With a `rest` after at most `pieceBytes`. */
export async function parseInPieces(body: ReadableStream<Uint8Array>, rest = nextTask, pieceBytes = PIECE_BYTES): Promise<unknown> {
  const parser = new Parser();
  const reader = body.getReader();
  for (let read = await reader.read(); !read.done; read = await reader.read()) {
    for (let at = 0; at < read.value.length; at += pieceBytes) {
      parser.take(read.value.subarray(at, at + pieceBytes));
      await rest();
    }
  }
  return parser.end();
}
