"""A certificate authority that issues certificates of any age."""
import datetime, subprocess

CA_CONFIG = """[ca]
default_ca = own
[own]
database = index
new_certs_dir = .
rand_serial = yes
unique_subject = no
default_md = sha256
policy = names
copy_extensions = copy
x509_extensions = issued
[issued]
authorityKeyIdentifier = keyid
[names]
commonName = supplied
"""


class Authority:
    def __init__(self, workspace, name="ca"):
        self.folder, self.name, self.file = workspace.folder, name, str(workspace.folder / f"{name}.pem")
        workspace.file("index", "")
        workspace.file("ca.cnf", CA_CONFIG)
        self.run(f"{self.new_key(name)} -x509 -addext keyUsage=keyCertSign -days 900 -out {name}.pem")

    def run(self, command):
        subprocess.run(command, shell=True, cwd=self.folder, check=True, capture_output=True)

    @staticmethod
    def new_key(name):
        return f"openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN={name} -keyout {name}.key"

    def issue(self, name, days_old=300, days_left=65, names="IP:127.0.0.1"):
        now = datetime.datetime.now(datetime.timezone.utc)
        begins, ends = (f"{now + datetime.timedelta(days):%y%m%d%H%M%SZ}" for days in (-days_old, days_left))
        self.run(f"{self.new_key(name)} -addext subjectAltName={names} -out request && openssl ca -batch -notext -config ca.cnf "
                 f"-cert {self.name}.pem -keyfile {self.name}.key -startdate {begins} -enddate {ends} -in request -out {name}.pem")
        return str(self.folder / f"{name}.pem"), str(self.folder / f"{name}.key")
