package io.rutile.pd.config;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;

/** An unknown setting or an invalid value. The message names the setting. */
public final class ConfigException extends RutileException {
  public ConfigException(String message) {
    super("PD:config:ErrConfigItem", ErrorCategory.CALLER, message);
  }
}
