package io.rutile.cli;

import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Keeps command-line secrets out of error messages, which quote the offending arguments. After a
 * mistyped flag, a secret can be parsed as any kind of argument, so secrets are recognized by their
 * format and not by their position. Stateless.
 */
final class ArgumentSecrets {
  private static final String MASK = "xxxxxx";
  private static final Set<String> COMMANDS = Set.of("backup", "restore", "log-backup");
  private static final Pattern STORAGE_URL = Pattern.compile("(?i)(s3|oss|gc?s|azure|azblob)://");

  /** A URL's query string, its user info, a key or token flag's value, and a bare AES key. */
  private static final List<Pattern> SECRETS =
      Stream.of(
              "\\?([\\w-]+=.*)",
              "//([^/?]*:[^?]*)@",
              "(?i)(?:key|token)=(.+)",
              "(?:^|=)(\\p{XDigit}{30,})$")
          .map(regex -> Pattern.compile(regex, Pattern.DOTALL))
          .toList();

  private ArgumentSecrets() {}

  /**
   * Masks secrets in a message, but only for commands that can take secrets. Errors of other
   * commands quote user keys, which can look like secrets.
   */
  static String redact(String message, List<String> arguments) {
    boolean mayContainSecrets =
        arguments.stream()
            .anyMatch(arg ->
                COMMANDS.contains(arg)
                    || arg.contains("crypter.")
                    || STORAGE_URL.matcher(arg).find());
    String redacted = message;
    for (Pattern pattern : mayContainSecrets ? SECRETS : List.<Pattern>of()) {
      for (String argument : arguments) {
        Matcher secret = pattern.matcher(argument);
        if (secret.find()) {
          redacted = redacted.replace(secret.group(1), MASK);
        }
      }
    }
    return redacted;
  }
}
