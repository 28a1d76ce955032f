"""A TCP relay in front of a Broker that can lose acknowledgements and FINs."""
import re, socket, threading


class Relay:
    """Passes connections on to a Broker; loses what it is told to lose."""

    def __init__(self, port):
        self.port, self.connections, self.lock = port, [], threading.Lock()
        self.lose_answers = self.lose_finishes = False      # to producers; of consumers
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.address = "127.0.0.1:%d" % self.listener.getsockname()[1]
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            try:
                near, _ = self.listener.accept()
            except OSError:
                return
            try:
                far = socket.create_connection(("127.0.0.1", self.port))
            except OSError:
                near.close()
                continue
            connection = {"near": near, "far": far, "consumes": False, "ready": 0, "lost": 0}
            with self.lock:
                self.connections.append(connection)
            for way in (("near", "far"), ("far", "near")):
                threading.Thread(target=self.carry, args=(connection, *way), daemon=True).start()

    def carry(self, connection, source, target):
        try:
            while data := connection[source].recv(65536):
                if source == "near" and b"SUB " in data:
                    connection["consumes"] = True
                for count in re.findall(rb"RDY (\d+)\n", data) if source == "near" else ():
                    connection["ready"] = int(count)
                lost = self.lose_finishes if connection["consumes"] else self.lose_answers
                if lost and (source == "near") == connection["consumes"]:
                    connection["lost"] += 1
                else:
                    connection[target].sendall(data)
        except OSError:
            pass
        self.close(connection)

    @staticmethod
    def close(connection):
        for end in ("near", "far"):
            try:
                connection[end].shutdown(socket.SHUT_RDWR)
            except OSError:
                pass

    def ready(self, count):
        """Consumers that take more than that many messages at once."""
        with self.lock:
            return sum(c["ready"] > count for c in self.connections)

    def producers(self):
        with self.lock:
            return [c for c in self.connections if not c["consumes"]]

    def end(self):
        self.listener.close()
        for connection in self.connections:
            self.close(connection)
