package io.rutile.cli.tikvctl;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;

/** Thrown when a tikv-ctl subcommand cannot be carried out. */
public final class TikvCtlException extends RutileException {
  TikvCtlException(String message) {
    super("KV:Ctl:Refused", ErrorCategory.CALLER, message);
  }

  static TikvCtlException regionNotFound(long id) {
    return new TikvCtlException("region " + id + " not found on this store");
  }
}
