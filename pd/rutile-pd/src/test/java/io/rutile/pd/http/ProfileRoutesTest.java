package io.rutile.pd.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.pd.PdHarness;
import java.io.ByteArrayInputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ProfileRoutesTest {
  private static final String PPROF = "/pd/api/v1/debug/pprof/";

  @TempDir Path directory;

  @Test
  void profilesTheMember() throws Exception {
    try (PdHarness pd = new PdHarness(directory);
        HttpClient http = HttpClient.newHttpClient()) {
      assertThat(pd.send("GET", PPROF + "heap", "").body()).contains("java.lang.String");
      assertThat(pd.send("GET", PPROF + "goroutine?debug=2", "").body()).contains("pd-meta");
      assertThat(pd.send("GET", PPROF + "profile?seconds=0", "").statusCode()).isEqualTo(400);

      HttpRequest.Builder profile =
          HttpRequest.newBuilder(URI.create(pd.pd().clientUrl() + PPROF + "profile?seconds=1"));
      HttpResponse<String> message =
          http.send(profile.build(), BodyHandlers.ofString(StandardCharsets.ISO_8859_1));
      assertThat(message.headers().firstValue("content-type")).hasValue("application/octet-stream");
      assertThat(message.body()).contains("cpu", "async-profiler");
      HttpResponse<String> page =
          http.send(profile.header("accept", "text/html").build(), BodyHandlers.ofString());
      assertThat(page.body()).containsIgnoringCase("<!DOCTYPE html>");

      byte[] zip =
          http.send(
                  HttpRequest.newBuilder(URI.create(pd.pd().clientUrl() + PPROF + "zip?seconds=1"))
                      .build(),
                  BodyHandlers.ofByteArray())
              .body();
      Map<String, String> entries = unzip(zip);
      assertThat(entries).containsOnlyKeys("goroutine", "heap", "profile", "config", "version");
      assertThat(entries.get("config")).contains("leader-schedule-limit");
    }
  }

  private static Map<String, String> unzip(byte[] bytes) throws Exception {
    Map<String, String> entries = new LinkedHashMap<>();
    try (ZipInputStream zip = new ZipInputStream(new ByteArrayInputStream(bytes))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        entries.put(entry.getName(), new String(zip.readAllBytes(), StandardCharsets.ISO_8859_1));
      }
    }
    return entries;
  }
}
