#!/bin/sh
# Runs Maven with the version this project needs, on a JDK that can build it.
# The distribution named in .mvn/wrapper/maven-wrapper.properties is fetched once and cached in ~/.m2/wrapper.
# MVNW_REPOURL names another Maven repository to fetch it from.
# A build prints only progress, problems and totals; MVNW_VERBOSE=true shows Maven's own output instead.
set -eu
root=$(CDPATH='' cd -- "$(dirname -- "$(readlink -f -- "$0")")" && pwd)
JAVA_HOME=$("$root/bin/find-jdk")
export JAVA_HOME

url=$(sed -n 's/^distributionUrl=//p' "$root/.mvn/wrapper/maven-wrapper.properties")
if [ -n "${MVNW_REPOURL:-}" ]; then
  url="${MVNW_REPOURL%/}/org/apache/maven/${url#*/org/apache/maven/}"
fi
file=${url##*/}
name=${file%-bin.zip}
dists="${MAVEN_USER_HOME:-$HOME/.m2}/wrapper/dists"
home="$dists/$name"

if [ ! -x "$home/bin/mvn" ]; then
  mkdir -p "$dists"
  work=$(mktemp -d "$dists/.download-XXXXXX")
  trap 'rm -rf "$work"' EXIT
  echo "mvnw: fetching $name" >&2
  if command -v curl >/dev/null 2>&1; then
    curl -fsSL -o "$work/$file" "$url"
  elif command -v wget >/dev/null 2>&1; then
    wget -q -O "$work/$file" "$url"
  else
    echo "mvnw: needs curl or wget to fetch $url" >&2
    exit 1
  fi
  (cd "$work" && "$JAVA_HOME/bin/jar" -xf "$file")
  chmod +x "$work/$name/bin/mvn"
  mv "$work/$name" "$home" 2>/dev/null || [ -x "$home/bin/mvn" ]
  rm -rf "$work"
  trap - EXIT
fi
# If the working directory has no POM, build this project.
case " $* " in
  *" -f"* | *" --file"*) ;;
  *) [ -f pom.xml ] || cd "$root" ;;
esac

selection=
builds=false
verbose=${MVNW_VERBOSE:-false}
for argument in "$@"; do
  case $argument in
    -Dtest=*) selection=${argument#-Dtest=} ;;
    compile | test-compile | test | package | verify | install) builds=true ;;
    -X | --debug | -q | --quiet | -l | --log-file | -f | --file*) verbose=true ;;
  esac
done
set -- "$home/bin/mvn" "$@"
if $builds && [ "$verbose" != true ]; then
  set -- "$root/bin/testing/report-build" "$@"
fi
[ -n "$selection" ] || exec "$@"

started=$(mktemp)
trap 'rm -f "$started"' EXIT
"$@"
"$root/bin/testing/check-selection" "$selection" "$started"
