package io.rutile.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.cli.CommandRun;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that command-line errors do not leak secrets. No case reaches a server. */
class SecretsTest {
  private static final String KEY = "5ec2e7".repeat(5) + "00";
  private static final String URL =
      "s3://b/p?endpoint=http://127.0.0.1:1&access-key=id&secret-access-key=" + KEY;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "backup one URL",
        "backup one --sinse=URL",
        "backup one --at URL",
        "backup one --ratelimit=URL",
        "backup one --crypter.kye KEY",
        "backup one --crypter.kye=KEY",
        "backup one --crypter.method KEY",
        "backup one --crypter.key KEY",
        "backup one --at --crypter.key=KEY",
        "backup verify one URL",
        "backup verify one s3://id:KEY@b/p",
        "backup verify KEY",
        "bakup URL",
        "bakup azure://c/p?account-name=a&account-key=KEY",
        "backup verify one azblob://c/p?sas-token=sig%3DKEY",
        "restore one --log two --to URL",
        "log-backup start one URL",
        "log-backup strat URL",
      })
  void errorsDoNotQuoteSecrets(String line) {
    CommandRun run = CommandRun.of(line.replace("URL", URL).replace("KEY", KEY).split(" "));
    assertThat(run.exitCode()).isNotZero();
    assertThat(run.err()).isNotEmpty();
    assertThat(run.out() + run.err()).doesNotContain("5ec2e7");
  }
}
