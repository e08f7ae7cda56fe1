package io.rutile.backup.storage;

import java.io.IOException;
import java.util.regex.Pattern;

/** Keeps credentials out of errors: servers and libraries may quote what they were given. */
public final class Secrets {
  private static final String MASK = "xxxxxx";

  /** A JSON Web Token or the signature of an Azure SAS, from any issuer. */
  private static final Pattern TOKEN =
      Pattern.compile("eyJ[\\w-]+\\.[\\w-]+\\.[\\w-]*|(?<=\\bsig=)[\\w%+/=]+");

  private Secrets() {}

  public static String mask(String message, String... secrets) {
    String masked = message;
    for (String secret : secrets) {
      if (!secret.isBlank()) {
        masked = masked.replace(secret.strip(), MASK);
      }
    }
    return TOKEN.matcher(masked).replaceAll(MASK);
  }

  /** Returns a stand-in for a library's exception, with its class name and stack but no message. */
  static IOException withoutMessage(Exception failure) {
    IOException cause = new IOException(failure.getClass().getName());
    cause.setStackTrace(failure.getStackTrace());
    return cause;
  }
}
