"""The files that people write work as Windows saves them, and any other encoding gets an error that names the file."""
import hashlib, json, subprocess

import pytest

from tests.oncall.authority import Authority

TOKEN = "the-admin-token"
FILES = {
    "token": ("security.admin_token_file", TOKEN + "\n"),
    "topics": ("queue.topics_file", '[[topics]]\nname = "orders"\n'),
    "users": ("security.users_file",
              f'''[[users]]\nname = "ops"\nadmin = true\ntokens = ["sha256:{hashlib.sha256(b"ops-token").hexdigest()}"]\n'''),
}


def save(path, text, encoding):
    path.write_bytes(text.replace("\n", "\r\n").encode(encoding))
    return path


@pytest.mark.parametrize("encoding", ["utf-16", "utf-16-le", "utf-16-be", "utf-32", "cp1252"])
@pytest.mark.parametrize("wrong", [*FILES, "config"])
def test_another_encoding_fails_the_check_and_the_start(workspace, tmp_path, wrong, encoding):
    texts = {name: text for name, (_, text) in FILES.items()}
    texts["config"] = "".join(f'{key} = "{tmp_path / name}"\n' for name, (key, _) in FILES.items())
    texts[wrong] += "# café" if encoding == "cp1252" else ""
    for name, text in texts.items():
        save(tmp_path / name, text, encoding if name == wrong else "utf-8-sig")
    variables = {"RUSTQUEUE_DATA_PATH": tmp_path / "data", "RUSTQUEUE_TCP_ADDRESS": "127.0.0.1:0", "RUSTQUEUE_HTTP_ADDRESS": "127.0.0.1:0"}
    for flags in ["--check-config"], []:
        done = subprocess.run([workspace.programs / "rustqueued", "--config", tmp_path / "config", *flags], env=variables,
                              capture_output=True, text=True, timeout=60)
        assert done.returncode == 1 and f"{tmp_path / wrong}" in done.stderr and "save it as UTF-8" in done.stderr, done


def test_the_check_refuses_a_token_or_certificate_with_the_words_of_the_start(workspace):
    ca = Authority(workspace)
    (certificate, key), (_, other_key) = ca.issue("node"), ca.issue("other")
    good = {"tls.certificate_file": certificate, "tls.private_key_file": key}
    junk, empty = workspace.file("junk", "two\nlines"), workspace.file("empty", "")
    variables = {"RUSTQUEUE_DATA_PATH": workspace.folder / "data", "RUSTQUEUE_TCP_ADDRESS": "127.0.0.1:0",
                 "RUSTQUEUE_HTTP_ADDRESS": "127.0.0.1:0"}
    for wrong in [{"publish_token_file": empty}, {"admin_token_file": junk}, {"registry_token_file": empty},
                  {"console_token_file": junk}, {"tls.private_key_file": other_key}, {"tls.certificate_file": junk},
                  {"tls.client_ca_file": junk, "tls.client_auth": "require-verify"},
                  {"tls.client_ca_file": junk, "auth_http_addresses": ["https://127.0.0.1:1"]}]:
        lines = [f"security.{name} = {json.dumps(value, default=str)}\n" for name, value in (good | wrong).items()]
        command = [workspace.programs / "rustqueued", "--config", workspace.file("c.toml", "".join(lines))]
        check, start = (subprocess.run(command + flags, env=variables, capture_output=True, text=True, timeout=60)
                        for flags in (["--check-config"], []))
        assert (check.returncode, start.returncode) == (1, 1) and check.stderr == start.stderr, (check, start)


def test_a_byte_order_mark_and_Windows_line_ends_pass_the_check(workspace, tmp_path):
    config = "".join(f"{key} = '{save(tmp_path / name, text, 'utf-8-sig')}'\n" for name, (key, text) in FILES.items())
    done = subprocess.run([workspace.programs / "rustqueued", "--check-config", "--strict", "--config",
                           save(tmp_path / "config", config, "utf-8-sig")], env={}, capture_output=True, text=True, timeout=60)
    assert (done.returncode, done.stderr) == (0, "")
