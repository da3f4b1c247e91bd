-- MySQL Workbench Forward Engineering

SET @OLD_FOREIGN_KEY_CHECKS=@@FOREIGN_KEY_CHECKS, FOREIGN_KEY_CHECKS=0;
SET @OLD_SQL_MODE=@@SQL_MODE, SQL_MODE='NO_AUTO_VALUE_ON_ZERO,NO_AUTO_CREATE_USER,NO_ENGINE_SUBSTITUTION';

-- -----------------------------------------------------
-- Schema workbench_layout
-- -----------------------------------------------------
DROP SCHEMA IF EXISTS `workbench_layout` ;
CREATE SCHEMA IF NOT EXISTS `workbench_layout` DEFAULT CHARACTER SET utf8mb4 ;
USE `workbench_layout` ;

CREATE TABLE IF NOT EXISTS `workbench_layout`.`notes` (
  `id` INT NOT NULL AUTO_INCREMENT,
  `body` TEXT NULL,
  `day` DATE NULL,
  `parent` INT NULL,
  PRIMARY KEY (`id`),
  CONSTRAINT `by_parent`
    FOREIGN KEY (`parent`)
    REFERENCES `workbench_layout`.`notes` (`id`))
ENGINE = MyISAM
ROW_FORMAT = FIXED;

DELIMITER $$
USE `workbench_layout`$$
CREATE DEFINER=`legacy`@`%` FUNCTION `doubled`(n INT) RETURNS int
    DETERMINISTIC
BEGIN
  RETURN n * 2;
END$$

DELIMITER ;

CREATE  OR REPLACE ALGORITHM=UNDEFINED DEFINER=`legacy`@`%` SQL SECURITY DEFINER VIEW `workbench_layout`.`numbers` AS select `doubled`(`workbench_layout`.`notes`.`id`) AS `n` from `workbench_layout`.`notes`;

START TRANSACTION;
USE `workbench_layout`;
INSERT INTO `workbench_layout`.`notes` (`id`, `body`, `day`) VALUES (0, 'Unknown collation utf8mb4_uca1400_ai_ci', '0000-00-00');
INSERT INTO `workbench_layout`.`notes` (`id`, `body`, `day`) VALUES (1, 'it\'s zwölf 🐬;\r\n) ENGINE=MyISAM;\nUSE `mysql`;', '2026-01-02');

COMMIT;

SET SQL_MODE=@OLD_SQL_MODE;
SET FOREIGN_KEY_CHECKS=@OLD_FOREIGN_KEY_CHECKS;
