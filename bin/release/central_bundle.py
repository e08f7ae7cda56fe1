"""Assembles the output of `./mvnw -Prelease package` into a bundle for Maven Central."""

import hashlib
import io
import subprocess
import zipfile
from pathlib import Path
from xml.etree import ElementTree

PUBLIC_MODULES = ["rutile-java", "rutile-client", "rutile-test", "rutile-embedded", "rutile-profiler"]

# See https://central.sonatype.org/publish/requirements.
REQUIRED_ELEMENTS = [
    "groupId", "artifactId", "version", "name", "description", "url",
    "licenses/license/name", "licenses/license/url",
    "developers/developer/name", "developers/developer/email",
    "scm/connection", "scm/developerConnection", "scm/url",
]
CHECKSUMS = ["md5", "sha1"]


class ReleaseError(Exception):
    """A reason to stop the release, which is shown without a stack trace."""


class Pom:
    NAMESPACES = {"": "http://maven.apache.org/POM/4.0.0"}

    def __init__(self, file: Path) -> None:
        self.file = file
        self.project = ElementTree.parse(file).getroot()

    def text(self, path: str) -> str:
        return self.project.findtext(path, "", self.NAMESPACES).strip()

    def sibling_dependencies(self) -> list[str]:
        path = f"dependencies/dependency[groupId='{self.text('groupId')}']/artifactId"
        return [artifact.text or "" for artifact in self.project.findall(path, self.NAMESPACES)]


def sign(content: bytes, key: str) -> bytes:
    return subprocess.check_output(["gpg", "--armor", "--detach-sign", "--local-user", key], input=content)


def published_poms(root: Path) -> list[Pom]:
    """The POMs of the public modules, and of the internal ones that they depend on."""
    poms: dict[str, Pom] = {}
    pending = list(PUBLIC_MODULES)
    while pending:
        module = pending.pop()
        if module not in poms:
            (file,) = root.glob(f"*/{module}/target/published.pom")
            poms[module] = Pom(file)
            pending += poms[module].sibling_dependencies()
    return list(poms.values())


def check(pom: Pom) -> None:
    if missing := [path for path in REQUIRED_ELEMENTS if not pom.text(path)]:
        raise ReleaseError(f"{pom.file} lacks {', '.join(missing)}")
    if any(marker in pom.file.read_bytes() for marker in [b"${", b"-SNAPSHOT"]):
        raise ReleaseError(f"{pom.file} has an unresolved property or a snapshot version")


def placeholder_javadoc(pom: Pom) -> bytes:
    """Central requires a Javadoc jar, and accepts one with only a README."""
    content = io.BytesIO()
    with zipfile.ZipFile(content, "w") as jar:
        jar.writestr("README.md", f"{pom.text('artifactId')} is internal to Rutile and has no public API. See {pom.text('url')}\n")
    return content.getvalue()


def artifacts(pom: Pom) -> dict[str, bytes]:
    """A module's files, by their path in a Maven repository."""
    module, version = pom.text("artifactId"), pom.text("version")

    def built(suffix: str) -> bytes:
        return pom.file.with_name(f"{module}-{version}{suffix}").read_bytes()

    stem = f"{pom.text('groupId').replace('.', '/')}/{module}/{version}/{module}-{version}"
    return {
        f"{stem}.pom": pom.file.read_bytes(),
        f"{stem}.jar": built(".jar"),
        f"{stem}-sources.jar": built("-sources.jar"),
        f"{stem}-javadoc.jar": built("-javadoc.jar") if module in PUBLIC_MODULES else placeholder_javadoc(pom),
    }


def write(root: Path, key: str, file: Path) -> None:
    with zipfile.ZipFile(file, "w") as bundle:
        for pom in published_poms(root):
            check(pom)
            for path, content in artifacts(pom).items():
                bundle.writestr(path, content)
                bundle.writestr(f"{path}.asc", sign(content, key))
                for algorithm in CHECKSUMS:
                    bundle.writestr(f"{path}.{algorithm}", hashlib.new(algorithm, content).hexdigest())
