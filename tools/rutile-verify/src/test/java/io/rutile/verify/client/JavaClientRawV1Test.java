package io.rutile.verify.client;

import org.tikv.common.TiConfiguration.ApiVersion;

/** Runs the RawKV cases with API V1. */
class JavaClientRawV1Test extends JavaClientRawCases {
  JavaClientRawV1Test() {
    super(ApiVersion.V1);
  }
}
