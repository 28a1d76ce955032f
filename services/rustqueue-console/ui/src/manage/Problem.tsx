import type { Refused } from "../data/http";
import { Reported } from "../parts/Words";
import { known, useSay, type Key } from "../text/text";

/** Why the Console refused something: what that means, and its own words. `silence` is the text for a response that never came. */
export function Problem({ of, silence = "noResponse" }: { of: Refused; silence?: Key }) {
  const say = useSay();
  const key = `error_${of.code}`;
  return (
    <p className="problem" role="alert">
      {say(known(key) ? key : of.isUnanswered ? silence : "refused")} <small><Reported text={of.message} /></small>
    </p>
  );
}
