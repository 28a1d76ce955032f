"""What rustqueuectl prints, as data."""
import json, os, pty, select, subprocess


def rows(cluster, *arguments):
    return json.loads(cluster.ctl(*arguments, "-o", "json").stdout)["messages"]


def table(done):
    """Plain output as one dictionary for each row."""
    heading, *lines = (line.split("\t") for line in done.stdout.decode().splitlines())
    return [dict(zip(heading, line)) for line in lines]


def on_terminal(cluster, arguments, typed, stdin):
    """Runs a command with a controlling terminal and a pipe as standard input. Returns its status, the screen, and what is left
    in the pipe."""
    reading, writing = os.pipe()
    os.write(writing, stdin)
    os.close(writing)
    main, secondary = pty.openpty()
    with subprocess.Popen(cluster.command_line(*arguments), stdin=reading, stdout=secondary, stderr=secondary, env=cluster.environment,
                          start_new_session=True, preexec_fn=lambda: os.close(os.open(os.ttyname(secondary), os.O_RDWR))) as process:
        screen = b""
        while True:
            ended = process.poll() is not None
            while select.select([main], [], [], 0.02)[0]:
                screen += os.read(main, 65536)
            if typed and screen.endswith(b"[y/N] "):
                typed = typed[os.write(main, typed):]
            if ended:
                break
    left = os.read(reading, 65536)
    for descriptor in (reading, main, secondary):
        os.close(descriptor)
    return process.returncode, screen, left
