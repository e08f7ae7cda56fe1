package io.rutile.base.log;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ConfiguratorRank;
import ch.qos.logback.core.spi.ContextAwareBase;

/**
 * The log of a process that has not called {@link Logging#start}: warnings only, on standard error.
 * A program that wants it names this class as a service of Logback, which makes it when something
 * is logged for the first time: most tools never log, and end before a log is set up. A
 * configuration file of Logback has precedence.
 */
@ConfiguratorRank(ConfiguratorRank.NOMINAL - 1)
public final class QuietLog extends ContextAwareBase implements Configurator {
  @Override
  public ExecutionStatus configure(LoggerContext context) {
    Logging.configure(context, LogConfig.quiet());
    return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
  }
}
