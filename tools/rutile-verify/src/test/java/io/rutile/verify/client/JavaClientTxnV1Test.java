package io.rutile.verify.client;

import org.tikv.common.TiConfiguration.ApiVersion;

/** Runs the transactional cases with API V1. */
class JavaClientTxnV1Test extends JavaClientTxnCases {
  JavaClientTxnV1Test() {
    super(ApiVersion.V1);
  }
}
