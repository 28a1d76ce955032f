import { useState } from "react";
import { useDesk } from "./desk";
import { Confirm } from "./Confirm";
import { Fields } from "./Fields";
import { isOpen, type ChangeRequest } from "./changeRequest";

/** From a request to a change: what is missing in it is filled in, then it is shown what it does, and confirmed. */
export function Change({ first }: { first: ChangeRequest }) {
  const { open } = useDesk();
  const [request, setRequest] = useState(first);
  const [isFilled, setFilled] = useState(!isOpen(first));
  const close = () => open(null);
  const proceed = (next: ChangeRequest) => {
    setRequest(next);
    setFilled(true);
  };
  if (!isFilled) return <Fields first={first} last={request} onDone={proceed} onClose={close} />;
  return <Confirm request={request} onBack={isOpen(first) ? () => setFilled(false) : null} onClose={close} />;
}
