import { ArrowDown, ArrowsVertical, ArrowUp } from "@carbon/icons-react";
import { Pagination } from "@carbon/react";
import { startTransition, useDeferredValue, useEffect, useId, useMemo, useState, type ReactNode } from "react";
import { formatSort, parseSort, sorted, type Value } from "../lib/order";
import { replace, useAddress } from "../lib/useAddress";
import { useFormat } from "../lib/useFormat";
import { useHeld } from "../lib/useHeld";
import { useSay, type Key } from "../text/text";
import { Tip } from "./Tip";

export interface Column<Row> {
  key: string;
  title: Key;
  tip?: Key;
  number?: boolean;
  /** The first click puts the largest number first, unless this is set. */
  smallestFirst?: boolean;
  /** Narrower windows leave the column out. */
  from?: "medium" | "laptop" | "wide" | "widest";
  /** What the column sorts by. One without has buttons instead of values, and no visible heading. */
  by?: (row: Row) => Value;
  cell: (row: Row) => ReactNode;
}

interface Props<Row> {
  title: string;
  columns: Column<Row>[];
  rows: readonly Row[];
  id: (row: Row) => string;
  /** As in the address, where it stands once the person has chosen: "-waiting". */
  sort: string;
  empty: string;
  /** What else decides which rows are here; a change orders them anew. */
  question?: string;
  /** Something is open that belongs to a row: none of them moves. */
  hold?: boolean;
  /** It stands between the title and the rows. */
  note?: ReactNode;
}

const SIZE = 50;

const look = <Row,>(column: Column<Row>) => [column.by === undefined ? "table__buttons" : "", column.number ? "number" : "", column.from ?? ""].join(" ").trim() || undefined;

const useSorted = <Row,>(rows: readonly Row[], by: (row: Row) => Value, down: boolean, id: (row: Row) => string) => useMemo(() => sorted(rows, by, down, id), [rows, by, down, id]);

function sortOf<Row>(columns: readonly Column<Row>[], wanted: string | undefined, usual: string) {
  const asked = parseSort(wanted ?? usual);
  return columns.some((c) => c.key === asked.key && c.by !== undefined) ? asked : parseSort(usual);
}

/** The rows as a table with these columns orders them, for an export. */
export function inTableOrder<Row>(rows: readonly Row[], columns: readonly Column<Row>[], id: (row: Row) => string, wanted: string | undefined, usual: string) {
  const sort = sortOf(columns, wanted, usual);
  return sorted(rows, columns.find((c) => c.key === sort.key)?.by ?? id, sort.down, id);
}

/** Sorts by any column and draws 50 rows at a time. The first column names the row. While `rows`, `columns` and `id` are the same objects, no row is sorted or drawn again. */
export function Table<Row>({ title, columns, rows, id, sort: usual, empty, question = "", hold = false, note }: Props<Row>) {
  const say = useSay();
  const heading = useId();
  const { count } = useFormat();
  const { query } = useAddress();
  const sort = sortOf(columns, useDeferredValue(query.sort), usual);
  const by = columns.find((c) => c.key === sort.key)?.by ?? id;
  const { rows: all, holding, at } = useHeld(useSorted(rows, by, sort.down, id), id, `${formatSort(sort)} ${question}`, hold);
  const pages = Math.max(1, Math.ceil(all.length / SIZE));
  const page = Math.min(pages, Math.max(1, Math.trunc(Number(query.page ?? 1)) || 1));
  const order = (column: Column<Row>) => {
    const down = column.key === sort.key ? !sort.down : column.number === true && column.smallestFirst !== true;
    replace({ sort: formatSort({ key: column.key, down }), page: "" });
  };
  return (
    <section className="panel" aria-labelledby={heading}>
      <h2 id={heading}>
        {title} <span className="panel__count">{count(rows.length)}</span>
      </h2>
      {note}
      {all.length === 0 ? (
        <p className="empty">{empty}</p>
      ) : (
        <div {...at}>
          <div className="scroll">
            <table className="table" aria-labelledby={heading}>
              <thead>
                <tr>
                  {columns.map((column) => {
                    if (column.by === undefined) {
                      return (
                        <th key={column.key} scope="col" className={look(column)}>
                          <span className="cds--visually-hidden">{say(column.title)}</span>
                        </th>
                      );
                    }
                    const sorts = column.key === sort.key;
                    const Arrow = !sorts ? ArrowsVertical : sort.down ? ArrowDown : ArrowUp;
                    return (
                      <th key={column.key} scope="col" className={look(column)} aria-sort={sorts ? (sort.down ? "descending" : "ascending") : "none"}>
                        <span>
                          <button type="button" className="table__sort" onClick={() => order(column)}>
                            {say(column.title)}
                            <Arrow className={sorts ? "" : "table__unsorted"} aria-hidden="true" />
                          </button>
                          {column.tip !== undefined && <Tip of={say(column.title)} text={column.tip} />}
                        </span>
                      </th>
                    );
                  })}
                </tr>
              </thead>
              <tbody>
                {all.slice((page - 1) * SIZE, page * SIZE).map((row) => (
                  <Line key={id(row)} row={row} columns={columns} />
                ))}
              </tbody>
            </table>
          </div>
          {pages > 1 && (
            <AfterPaint>
              <Pagination
                page={page}
                pageSize={SIZE}
                pageSizes={[SIZE]}
                pageSizeInputDisabled
                totalItems={all.length}
                backwardText={say("previousPage")}
                forwardText={say("nextPage")}
                itemsPerPageText={say("perPage")}
                itemRangeText={(min, max, total) => say("range", { min: count(min), max: count(max), total: count(total) })}
                pageRangeText={(_, total) => say("ofPages", { total: count(total) })}
                pageSelectLabelText={(total) => say("pageOf", { total: count(total) })}
                onChange={(to) => replace({ page: to.page === 1 ? "" : String(to.page) })}
              />
            </AfterPaint>
          )}
          <p className="table__held">{holding && say("held")}</p>
        </div>
      )}
    </section>
  );
}

/** In a task of its own, when the rows are there: a choice of hundreds of pages takes as long to lay out as they do. */
function AfterPaint({ children }: { children: ReactNode }) {
  const [painted, setPainted] = useState(false);
  useEffect(() => {
    const frame = requestAnimationFrame(() => startTransition(() => setPainted(true)));
    return () => cancelAnimationFrame(frame);
  }, []);
  return painted && children;
}

function Line<Row>({ row, columns }: { row: Row; columns: Column<Row>[] }) {
  return useMemo(
    () => (
      <tr>
        {columns.map((column, nth) =>
          nth === 0 ? (
            <th key={column.key} scope="row">
              {column.cell(row)}
            </th>
          ) : (
            <td key={column.key} className={look(column)}>
              {column.cell(row)}
            </td>
          ),
        )}
      </tr>
    ),
    [row, columns],
  );
}
