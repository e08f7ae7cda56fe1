package io.rutile.verify.client;

import org.tikv.common.TiConfiguration.ApiVersion;

/** Runs the transactional cases with API V2. */
class JavaClientTxnV2Test extends JavaClientTxnCases {
  JavaClientTxnV2Test() {
    super(ApiVersion.V2);
  }
}
