package io.rutile.engine.rocks;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class OpenFilesTest {
  @Test
  void reservesFileDescriptorsForTheRestOfTheProcess() {
    assertThat(OpenFiles.clampToProcessLimit(40_960, 1_048_576)).isEqualTo(40_960);
    assertThat(OpenFiles.clampToProcessLimit(40_960, 4_096)).isEqualTo(3_072);
    assertThat(OpenFiles.clampToProcessLimit(40_960, 1_024)).isEqualTo(512);
    assertThat(OpenFiles.clampToProcessLimit(-1, 4_096)).isEqualTo(3_072);
  }
}
