package io.rutile.rpc.http;

import tools.jackson.core.JacksonException;
import tools.jackson.core.TokenStreamLocation;

/** Describes errors in hand-written JSON, with their position. */
public final class JsonErrors {
  private JsonErrors() {}

  /** One line, such as {@code line 3, column 9: Unexpected character ...}. */
  public static String describe(JacksonException e) {
    // Jackson appends the state of its parser and the options that would accept the input.
    String problem =
        e.getOriginalMessage()
            .lines()
            .findFirst()
            .orElse("")
            .replaceFirst("(?: \\(start marker at | \\(for \\w+ starting at |: enable `).*", "");
    TokenStreamLocation location = e.getLocation();
    return location == null || location.getLineNr() < 1
        ? problem
        : "line " + location.getLineNr() + ", column " + location.getColumnNr() + ": " + problem;
  }
}
