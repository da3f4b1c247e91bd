-- dbeaver_layout.notes definition

CREATE TABLE `notes` (
  `id` int NOT NULL AUTO_INCREMENT,
  `body` text,
  `day` date DEFAULT NULL,
  PRIMARY KEY (`id`)
) ENGINE=MyISAM DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_0900_ai_ci ROW_FORMAT=FIXED;

INSERT INTO dbeaver_layout.notes (id,body,`day`) VALUES
	 (0,'Unknown collation utf8mb4_uca1400_ai_ci','0000-00-00'),
	 (1,'it''s zwölf 🐬;\r
) ENGINE=MyISAM;
USE `mysql`;','2026-01-02');

CREATE DEFINER=`legacy`@`%` FUNCTION `dbeaver_layout`.`doubled`(n INT) RETURNS int
    DETERMINISTIC
RETURN n * 2;

-- dbeaver_layout.numbers source

CREATE OR REPLACE
ALGORITHM = UNDEFINED VIEW `dbeaver_layout`.`numbers` AS
select
    `doubled`(`dbeaver_layout`.`notes`.`id`) AS `n`
from
    `dbeaver_layout`.`notes`;
