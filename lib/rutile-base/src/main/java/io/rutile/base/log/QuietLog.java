package io.rutile.base.log;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ConfiguratorRank;
import ch.qos.logback.core.spi.ContextAwareBase;

/**
 * The default logging of a process that has not called {@link Logging#start}: warnings only, on
 * standard error. A program opts in by registering this class as a Logback service. Logback
 * instantiates it on first use, so the many tools that never log pay nothing. A Logback
 * configuration file takes precedence.
 */
@ConfiguratorRank(ConfiguratorRank.NOMINAL - 1)
public final class QuietLog extends ContextAwareBase implements Configurator {
  @Override
  public ExecutionStatus configure(LoggerContext context) {
    Logging.configure(context, LogConfig.quiet());
    return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
  }
}
