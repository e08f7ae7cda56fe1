package io.rutile.engine.raftlog;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.FileOutputStream;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class NoSpaceTest {
  /** The device fails every write with ENOSPC, whose message is in this process's locale. */
  @Test
  @EnabledOnOs(OS.LINUX)
  void recognizesEnospcFromFullDevice() throws IOException {
    IOException failure = null;
    try (FileOutputStream full = new FileOutputStream("/dev/full")) {
      full.write(1);
    } catch (IOException e) {
      failure = e;
    }
    assertThat(failure).isNotNull().matches(NoSpace::isCauseOf);
  }

  @Test
  void otherErrorsAreNotNoSpace() {
    assertThat(new IOException("Input/output error")).matches(e -> !NoSpace.isCauseOf(e));
    assertThat(new IOException((String) null)).matches(e -> !NoSpace.isCauseOf(e));
  }
}
