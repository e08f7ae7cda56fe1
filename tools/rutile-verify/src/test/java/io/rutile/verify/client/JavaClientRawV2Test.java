package io.rutile.verify.client;

import org.tikv.common.TiConfiguration.ApiVersion;

/** Runs the RawKV cases with API V2. */
class JavaClientRawV2Test extends JavaClientRawCases {
  JavaClientRawV2Test() {
    super(ApiVersion.V2);
  }
}
