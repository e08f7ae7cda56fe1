package io.rutile.backup.storage;

import java.io.IOException;
import java.time.Duration;
import software.amazon.awssdk.http.ContentStreamProvider;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;

/** Runs each upload attempt under an {@link UploadWatchdog}, so the SDK can retry if it stalls. */
record S3HttpClient(SdkHttpClient delegate, Duration stallTimeout) implements SdkHttpClient {
  @Override
  public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
    ContentStreamProvider body = request.contentStreamProvider().orElse(null);
    if (body == null) {
      return delegate.prepareRequest(request);
    }
    UploadWatchdog watchdog = new UploadWatchdog(stallTimeout);
    ExecutableHttpRequest upload =
        delegate.prepareRequest(
            HttpExecuteRequest.builder()
                .request(request.httpRequest())
                .contentStreamProvider(() -> watchdog.watch(body.newStream()))
                .build());
    return new ExecutableHttpRequest() {
      @Override
      public HttpExecuteResponse call() throws IOException {
        return watchdog.run(upload);
      }

      @Override
      public void abort() {
        upload.abort();
      }
    };
  }

  @Override
  public void close() {
    delegate.close();
  }
}
