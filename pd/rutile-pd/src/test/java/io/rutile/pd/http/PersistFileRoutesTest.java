package io.rutile.pd.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.pd.PdHarness;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PersistFileRoutesTest {
  private static final String PATH = "/pd/api/v1/admin/persist-file/";

  @TempDir Path directory;

  @Test
  void acceptsOnlyJsonForTheDrStateFile() {
    try (PdHarness pd = new PdHarness(directory)) {
      for (String text : List.of("", "#!/bin/sh", "{} rm")) {
        HttpResponse<String> rejected = pd.send("POST", PATH + "DR_STATE", text);
        assertThat(rejected.statusCode()).isEqualTo(400);
        assertThat(rejected.body()).isEqualTo("body should be json format");
      }
      HttpResponse<String> rejected = pd.send("POST", PATH + "pd.toml", "{}");
      assertThat(rejected.statusCode()).isEqualTo(500);
      assertThat(rejected.body()).isEqualTo("Invalid file name");
      assertThat(pd.send("POST", PATH + "..%2FDR_STATE", "{}").statusCode()).isNotEqualTo(200);
      assertThat(directory.resolve("DR_STATE")).doesNotExist();

      String state = "{\"state\":\"sync\"}";
      assertThat(pd.send("POST", PATH + "DR_STATE", state).statusCode()).isEqualTo(200);
      assertThat(directory.resolve("DR_STATE")).hasContent(state);
    }
  }
}
