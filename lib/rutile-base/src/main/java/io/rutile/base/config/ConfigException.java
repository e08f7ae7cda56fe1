package io.rutile.base.config;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.ErrorCodes;
import io.rutile.base.error.RutileException;
import java.util.List;

/**
 * An invalid configuration. The message has one line per problem, with the file and line if known,
 * the setting, its value and the allowed values.
 */
public final class ConfigException extends RutileException {
  public ConfigException(List<String> problems) {
    super(ErrorCodes.SERVER_CONFIG, ErrorCategory.CALLER, String.join("\n", problems));
  }

  public ConfigException(String problem) {
    this(List.of(problem));
  }
}
